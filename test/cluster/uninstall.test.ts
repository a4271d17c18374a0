import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stateDirectoryOf } from '../../agent/worker/runtime/state-directory.ts'
import { cgroupDirectories } from '../lab/cgroups.ts'
import { run } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { runningSince } from '../lab/runtime-view.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { manifests } from '../lab/thin-path.ts'
import { until } from '../lab/until.ts'

let lab: Lab

beforeAll(async () => {
  lab = await Lab.forTest('uninstall')
}, 300_000)

afterAll(async () => {
  await lab?.close()
}, 300_000)

/** Of pods that were seen linked with a server, and its name: others of this machine have theirs beside them. */
const podNamespaces = new Map<string, string>()

/** What a node makes on its machine, as the machine itself shows it. */
async function traces(server: Server): Promise<Record<string, string[]>> {
  const { host, dataDirectory } = server
  // The kernel gives link-local addresses a moment after a link is up.
  const lines = async (command: string[]) => {
    const text = await host.output(command)
    return text
      .trim()
      .replaceAll(/ ?\S*fe80:\S+/g, '')
      .split('\n')
      .filter((line) => !/^local\s+dev/.test(line))
      .sort()
  }
  const cgroup = host.name
  for (const name of readdirSync('/run/netns').filter((one) => one.startsWith('cni-'))) {
    const { stdout } = await run(['ip', '-netns', name, 'link', 'show', 'eth0'])
    if (stdout.includes(`link-netns ${host.name}\n`)) podNamespaces.set(name, host.name)
  }
  return {
    links: await lines(['ip', '-brief', 'link']),
    addresses: await lines(['ip', '-brief', 'address']),
    routes: await lines(['ip', 'route', 'show', 'table', 'all']),
    rules: await lines(['ip', 'rule']),
    tables: await lines(['nft', 'list', 'ruleset']),
    podNamespaces: readdirSync('/run/netns').filter((name) => podNamespaces.get(name) === host.name),
    state: [stateDirectoryOf(join(dataDirectory, 'worker'))].filter(existsSync),
    mounts: readFileSync('/proc/self/mounts', 'utf8')
      .split('\n')
      .filter((line) => line.includes(dataDirectory)),
    cgroups: cgroupDirectories(cgroup),
    processes: readdirSync('/proc').filter((pid) => /^\d+$/.test(pid) && commandLine(pid).includes(dataDirectory)),
  }
}

function commandLine(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8')
  } catch {
    return ''
  }
}

test('skein uninstall --data leaves the machine as it was, pods and all', async () => {
  const server = await lab.publicServer('s1', 1)
  const before = await traces(server)
  await server.up()
  await server.kubectl(['apply', '-f', '-'], { stdin: manifests })
  await server.kubectl(['rollout', 'status', 'deployment/web', '--timeout=150s'])
  const during = await traces(server)
  for (const kind of ['links', 'addresses', 'tables', 'podNamespaces', 'state', 'mounts', 'processes'])
    expect(during[kind]).not.toEqual(before[kind])
  await server.end('SIGTERM')
  await server.remove()
  expect(await traces(server)).toEqual(before)
  expect(existsSync(server.dataDirectory)).toBe(false)
}, 300_000)

/** One pod adds a line to its files at each run, the other mounts what cannot be removed while it is mounted. */
const keepers = (people: string) => {
  const photos = { name: 'people', hostPath: { path: people } }
  const files = '/part/file /all/deep/er/file /photos/file'
  return manifest(
    claim('data'),
    scriptPod('keeper', `mkdir -p /all/deep/er && for f in ${files}; do echo kept >> $f; done && sleep 3600`, {
      terminationGracePeriodSeconds: 0,
      volumes: [claimed('data'), photos],
      mounts: [
        { name: 'data', mountPath: '/all' },
        { name: 'data', mountPath: '/part', subPath: 'some/part' },
        { name: 'people', mountPath: '/photos', subPath: 'photos' },
      ],
      written: '/photos/file',
    }),
    scriptPod('reader', 'grep letters/one /letter > /scratch/file && sleep 3600', {
      terminationGracePeriodSeconds: 0,
      volumes: [photos, { name: 'scratch', emptyDir: { medium: 'Memory' } }],
      mounts: [
        { name: 'people', mountPath: '/letter', subPath: 'letters/one' },
        { name: 'scratch', mountPath: '/scratch', subPath: 'a' },
      ],
      written: '/scratch/file',
    }),
  )
}

const textsIn = (directory: string): Record<string, string> =>
  Object.fromEntries(
    readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => [path.slice(directory.length + 1), readFileSync(path, 'utf8')]),
  )

test('on a data directory behind a link, volumes outlive pods, agent and node', async () => {
  const server = await lab.publicServer('s2', 2, {
    images: ['busybox'],
    async prepare({ directory, dataDirectory }) {
      mkdirSync(join(directory, 'disk'), { mode: 0o700 })
      symlinkSync(join(directory, 'disk'), dataDirectory)
    },
  })
  const people = join(server.directory, 'people')
  for (const file of ['photos/old', 'letters/one', 'letters/two']) {
    mkdirSync(join(people, file, '..'), { recursive: true })
    writeFileSync(join(people, file), file)
  }
  const storage = join(server.dataDirectory, 'worker/storage')
  const expectFilesOf = (runs: number) => {
    const [volume = '', ...others] = readdirSync(storage)
    expect(others).toEqual([])
    const written = 'kept\n'.repeat(runs)
    expect(textsIn(join(storage, volume))).toEqual({ 'some/part/file': written, 'deep/er/file': written })
    const given = { 'photos/old': 'photos/old', 'letters/one': 'letters/one', 'letters/two': 'letters/two' }
    expect(textsIn(people)).toEqual({ ...given, 'photos/file': written })
  }
  // What the node has on the machine is called after the path of its first start.
  const otherPath = ['--data-dir', join(server.directory, 'disk')]
  const start = async (flags: string[] = []) => {
    await server.start(flags)
    await server.ready()
  }
  const running = async () => {
    await server.kubectl(['apply', '-f', '-'], { stdin: keepers(people) })
    await server.kubectl(['wait', '--for=condition=Ready', 'pod/keeper', 'pod/reader', '--timeout=150s'])
    expect((await traces(server)).podNamespaces).toHaveLength(2)
  }
  const before = await traces(server)
  await start()
  await server.writeKubeconfig()
  await running()
  await server.kubectl(['delete', 'pod', 'keeper', 'reader', '--wait'])
  await until('their folders are gone', () => readdirSync(join(server.dataDirectory, 'worker/pods')).length === 0)
  expectFilesOf(1)
  await running()
  const containers = await runningSince(server)
  await server.end('SIGKILL')
  await start(otherPath)
  expect(await runningSince(server)).toEqual(containers)
  expectFilesOf(2)
  await server.end('SIGTERM')
  expect(await server.uninstall()).toBe('')
  expectFilesOf(2)
  // It may come back, and so do its pods.
  await start()
  await until('the pod runs again', async () => textsIn(people)['photos/file'] === 'kept\n'.repeat(3))
  await server.end('SIGTERM')
  const told = await server.uninstall('--data', ...otherPath)
  expect(told).toStartWith('these volumes are kept; skein uninstall --data --volumes deletes them:\n')
  expect(await traces(server)).toEqual(before)
  expectFilesOf(3)
  expect(readdirSync(server.dataDirectory)).toEqual(['worker'])
  expect(readdirSync(join(server.dataDirectory, 'worker'))).toEqual(['storage'])
}, 300_000)
