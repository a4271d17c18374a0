import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { tokenTail } from '../../agent/payload/packed-token.ts'
import { formatToken, newToken } from '../../mesh/identity/token.ts'
import { makeDebianPackage } from '../../scripts/package/debian.ts'
import type { Target } from '../../scripts/payload/packages.ts'
import { executable, makeScratch } from '../executable/built.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { Container } from '../lab/container.ts'
import { until } from '../lab/until.ts'
import { nodeReady, runFirstPod } from './first-pod.ts'

const limitMs = 900_000

/** The package on a machine with dpkg and systemd: its whole life, step by step. */
describe('the Debian package', () => {
  const scratch = makeScratch('debian')
  let file: string
  let container: Container

  beforeAll(async () => {
    file = await makeDebianPackage({ target: `linux-${process.arch}` as Target, executable, folder: scratch.path })
    container = await Container.start('debian', makeImages(['busybox']))
  }, limitMs)

  afterAll(async () => {
    await container?.remove()
    scratch.remove()
  }, limitMs)

  const dpkg = (...args: string[]) => container.output(['dpkg', ...args], { timeoutMs: limitMs })
  const agent = async () =>
    (await container.output(['systemctl', 'show', '--property=MainPID', '--value', 'skein'])).trim()
  const podProcesses = async () => (await container.run(['pgrep', '--exact', 'sleep'])).stdout
  const notes = () => {
    const storage = join(container.dataDirectory, 'worker/storage')
    return readdirSync(storage).map((volume) => readFileSync(join(storage, volume, 'file'), 'utf8'))
  }

  test(
    'installing it starts nothing',
    async () => {
      await container.output(['systemctl', 'start', 'systemd-journald'])
      await dpkg('--install', file)
      expect((await container.run(['systemctl', 'is-enabled', 'skein'])).stdout).toBe('disabled\n')
      expect(await agent()).toBe('0')
      expect(readdirSync(container.dataDirectory)).toEqual(['images'])
    },
    limitMs,
  )

  test(
    'skein install at a terminal keeps the recovery key in a file, and its node runs a pod',
    async () => {
      expect(await runFirstPod(container, { isAtTerminal: true })).toBe('started\n')
      expect((await container.run(['systemctl', 'is-enabled', 'skein'])).stdout).toBe('enabled\n')
      const logs = (...flags: string[]) => container.output(['skein', 'node', 'logs', '--since=1h', ...flags])
      const [last, all] = [await logs('--tail=5'), await logs()]
      expect(all.indexOf(last)).toBeGreaterThan(0)
    },
    limitMs,
  )

  test(
    'skein install --wait fails with the reason if the agent exits, and a terminal waits by default',
    async () => {
      const failed = await container.run(['skein', 'install', '--wait', '--listen', '192.0.2.1:6443'], {
        timeoutMs: limitMs,
      })
      expect([failed.exitCode, failed.stderr]).toEqual([1, expect.stringMatching(/did not start: .*192\.0\.2\.1/)])
      const onTerminal = ['script', '-qec', 'skein install --unset listen', '/dev/null']
      expect(await container.output(onTerminal, { timeoutMs: limitMs })).toContain('is ready')
      await container.output(['skein', 'status'])
    },
    limitMs,
  )

  test(
    'its log is in the journal, each line with its level',
    async () => {
      const entries = async () => {
        const text = await container.output(['journalctl', '--quiet', '--output=json', `_PID=${await agent()}`])
        return text
          .split('\n')
          .filter(Boolean)
          .map((line) => JSON.parse(line))
      }
      const levels = async () =>
        (await entries()).map((entry) => `${JSON.parse(entry.MESSAGE).level} ${entry.PRIORITY}`)
      // Something to warn of.
      const manifests = join(container.dataDirectory, 'manifests')
      mkdirSync(manifests, { mode: 0o700 })
      writeFileSync(join(manifests, 'bad.yaml'), 'no pod')
      await until('a warning is there', async () => (await levels()).some((level) => level.startsWith('warn')), limitMs)
      rmSync(manifests, { recursive: true })
      expect([...new Set(await levels())].sort()).toEqual(['info 6', 'warn 4'])
      expect((await entries())[0]._SYSTEMD_UNIT).toBe('skein.service')
    },
    limitMs,
  )

  test(
    'an upgrade restarts the agent, and its pod runs on',
    async () => {
      const [before, pods] = [await agent(), await podProcesses()]
      await dpkg('--install', file)
      await until('another agent runs', async () => !['0', before].includes(await agent()), limitMs)
      await nodeReady(container)
      expect(await podProcesses()).toBe(pods)
      expect(pods).not.toBe('')
    },
    limitMs,
  )

  const configFile = '/etc/skein/config.yaml'
  const ownUnit = '/etc/systemd/system/skein.service'
  const commandLine = async () => (await container.output(['cat', `/proc/${await agent()}/cmdline`])).split('\0')

  /** Gives what `skein install` printed, once the restarted node is ready. */
  async function install(...flags: string[]): Promise<string> {
    const before = await agent()
    const told = await container.output(['skein', 'install', ...flags])
    await until('another agent runs', async () => !['0', before].includes(await agent()), limitMs)
    await nodeReady(container)
    return told
  }

  test(
    'skein install again takes over the flags of an earlier unit, and keeps them and the lines that were added',
    async () => {
      // Only its recovery key was named so far.
      expect(await commandLine()).toEqual(['/usr/bin/skein', 'start', ''])
      const edits = 's/^ExecStart=.*/& --listen 127.0.0.1:6443 127.0.0.1:7443 --dht none\\nEnvironment=SITE=shop/'
      await container.output(['sh', '-c', `sed '${edits}' /usr/lib/systemd/system/skein.service > ${ownUnit}`])
      const first = await install('--certificate-lifetime', '90d', '--append', '--listen', '127.0.0.1:7443')
      expect(first).toContain('= listen: [127.0.0.1:6443, 127.0.0.1:7443] (taken over from the systemd unit)\n')
      expect(first).toContain('+ certificate-lifetime: 90d\n')
      expect(await install('--unset', 'certificate-lifetime')).toContain(
        `${configFile}:\n  - certificate-lifetime: 90d\nthe`,
      )
      expect(await commandLine()).toEqual(['/usr/bin/skein', 'start', '--config', configFile, ''])
      expect(await container.output(['kubectl', '--server=https://127.0.0.1:7443', 'get', 'pods'])).toContain('writer')
      const shown = await container.output(['systemctl', 'show', '--property=Environment,RequiresMountsFor', 'skein'])
      expect(shown).toContain('Environment=SITE=shop\n')
      expect(shown).toContain('RequiresMountsFor=/var/lib/skein\n')
    },
    limitMs,
  )

  test(
    'an install that would lose the cluster, or stop the node, changes nothing',
    async () => {
      const present = async () => [await agent(), await container.output(['cat', configFile, ownUnit])]
      const before = await present()
      for (const [flags, reason] of [
        [
          ['--data-dir', '/srv/empty'],
          'with its data in /var/lib/skein, but the data directory would now be /srv/empty',
        ],
        [['--name', 'another'], 'this node is in a cluster where it is'],
        [['--unset', 'lisen'], 'the nearest valid key is "listen"'],
      ] as const) {
        expect((await container.run(['skein', 'install', ...flags])).stderr).toContain(reason)
      }
      expect(await present()).toEqual(before)
    },
    limitMs,
  )

  test(
    'an install with a token says that a member does not use it',
    async () => {
      const token = (await container.output(['skein', 'token', 'create'])).trim()
      const before = await agent()
      const told = await container.run(['skein', 'install', '--join', token])
      await until('another agent runs', async () => !['0', before].includes(await agent()), limitMs)
      await nodeReady(container)
      expect(told).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('the join token is not used') })
    },
    limitMs,
  )

  test(
    'removed, it leaves data and volumes, and nothing that runs; purged too',
    async () => {
      expect(await container.output(['helm', 'version', '--short'])).toStartWith('v')
      await dpkg('--remove', 'skein')
      expect(await container.output(['find', '/usr/local/bin', '-lname', '/usr/bin/skein'])).toBe('')
      expect(await podProcesses()).toBe('')
      expect((await container.run(['pgrep', 'skein|containerd'])).stdout).toBe('')
      expect((await container.run(['systemctl', 'is-active', 'skein'])).stdout).toBe('inactive\n')
      expect(notes()).toEqual(['started\n'])
      expect(await dpkg('--purge', 'skein')).toContain('/var/lib/skein is kept')
      expect(notes()).toEqual(['started\n'])
    },
    limitMs,
  )

  test(
    'installed again, it has its pods and volumes as before',
    async () => {
      await dpkg('--install', file)
      await container.output(['systemctl', 'enable', '--now', '--no-block', 'skein'])
      await until('the pod runs again, with its volume', () => notes()[0] === 'started\nstarted\n', limitMs)
    },
    limitMs,
  )

  test(
    'where the node runs a file that was copied there, it says how to change that',
    async () => {
      await container.output(['cp', '/usr/bin/skein', '/usr/local/bin/skein'])
      await dpkg('--remove', 'skein')
      // In a place of its own, which all other commands have to learn from the configuration.
      const place = ['--data-dir', '/var/lib/skein/other place']
      await container.output(['/usr/local/bin/skein', 'install', ...place])
      await nodeReady(container)
      const program = async () => (await container.output(['readlink', `/proc/${await agent()}/exe`])).trim()
      const told = await dpkg('--install', file)
      expect(told).toContain('the node of this server runs /usr/local/bin/skein')
      const [, advice] = /^ {2}(ln .*)$/m.exec(told) ?? []
      await container.output(['sh', '-c', advice!], { timeoutMs: limitMs })
      expect(await program()).toBe('/usr/bin/skein')
      // From now on it is the package's.
      await nodeReady(container, ...place)
      await dpkg('--remove', 'skein')
      expect(await agent()).toBe('0')
      expect((await container.run(['pgrep', 'skein|containerd'])).stdout).toBe('')
    },
    limitMs,
  )

  const otherPlace = '/var/lib/skein/other place'
  const removeData = (place: string) =>
    container.output(['skein', 'uninstall', '--data', '--volumes', '--data-dir', place], { timeoutMs: limitMs })

  test(
    'a node that was removed from its cluster is not installed again',
    async () => {
      await dpkg('--install', file)
      const place = join(container.dataDirectory, 'other place/identity/place.json')
      writeFileSync(place, JSON.stringify({ ...JSON.parse(readFileSync(place, 'utf8')), removed: 'gone' }))
      expect((await container.run(['skein', 'install'])).stderr).toContain('skein uninstall --state')
    },
    limitMs,
  )

  test(
    'a start that names no data directory creates no cluster beside an existing node',
    async () => {
      await removeData('/var/lib/skein')
      const start = ['timeout', '30', 'skein', 'start', '--config', '/dev/null', '--dht', 'none']
      const { stderr } = await container.run(start, { timeoutMs: limitMs })
      expect(stderr).toContain(`To run that node, add --data-dir '${otherPlace}'`)
    },
    limitMs,
  )

  test(
    'the service gets the token of SKEIN_TOKEN, and creates no cluster',
    async () => {
      await removeData(otherPlace)
      const token = formatToken(newToken('ab'.repeat(32), { members: [], rendezvous: [] }))
      await container.output(['env', `SKEIN_TOKEN=${token}`, 'skein', 'install'])
      expect(await container.output(['cat', `${otherPlace}/identity/join-token`])).toBe(`${token}\n`)
    },
    limitMs,
  )

  test(
    'a packed executable replaces the token of that attempt, and keeps none in its own file or in its copy',
    async () => {
      const token = formatToken(newToken('cd'.repeat(32), { members: [], rendezvous: [] }))
      await container.output(['sh', '-c', 'rm -f /usr/local/bin/skein; mkdir -m 777 /tmp/home'])
      const pack = `cp /usr/bin/skein /tmp/home/skein-join; echo ${tokenTail(token).toBase64()} | base64 -d >>/tmp/home/skein-join`
      await container.output(['sh', '-c', `${pack}; /tmp/home/skein-join install`], { timeoutMs: limitMs })
      expect(await container.output(['cat', `${otherPlace}/identity/join-token`])).toBe(`${token}\n`)
      const search = await container.run(['grep', '-lF', token, '/tmp/home/skein-join', '/usr/local/bin/skein'])
      expect(search).toMatchObject({ exitCode: 1, stdout: '' })
    },
    limitMs,
  )

  test(
    'purged after the data, it leaves the place: something is mounted there',
    async () => {
      // As if the node had been stopped before it set up its network.
      await container.output(['systemctl', 'stop', 'skein'], { timeoutMs: limitMs })
      await container.output(['rm', '-rf', `${otherPlace}/network`])
      await removeData(otherPlace)
      await container.run(['rmdir', otherPlace])
      await dpkg('--purge', 'skein')
      expect(readdirSync(container.dataDirectory, { recursive: true })).toEqual([])
      await container.output(['mountpoint', '/var/lib/skein'])
    },
    limitMs,
  )
})
