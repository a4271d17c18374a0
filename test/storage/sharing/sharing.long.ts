/** Shared volumes on real hosts, whose kernels have an NFS client. SKEIN_POWER_CUTS sets the number of cuts. */
import '../../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { portOf } from '../../../agent/feature/data/volumes/sharing/server-pod.ts'
import { formatAddress } from '../../../agent/network/address/address.ts'
import { peerOf } from '../../../agent/network/inter-node/peer.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { describeIf } from '../../lab/conditional.ts'
import type { RealServer } from '../../lab/real-server.ts'
import { manifest } from '../../lab/script-pod.ts'
import { isServing } from '../../lab/sites/shop.ts'
import { image, restrictedSpec, SharedShop, sharedClaim } from './shared-shop.ts'

setDefaultTimeout(3600_000)
let site: SharedShop

const until = (what: string, holds: () => Promise<boolean>) => site.shop.until(what, holds)
const podNamed = async (name: string, ...flags: string[]): Promise<Pod> =>
  JSON.parse(await site.kubectl('get', 'pod', name, '-o', 'json', ...flags))
const nfsMounts = (server: RealServer) => server.machine.output("grep ' nfs4 ' /proc/mounts || true")
const elsewhere = async ({ name }: RealServer) => (await site.replicas()).filter(({ spec }) => spec!.nodeName !== name)

/** Does something to the primary, and waits until the replicas on the other servers write again. */
async function disturb(what: string, act: (primary: RealServer) => Promise<unknown>): Promise<RealServer> {
  const primary = await site.untilSettled()
  const [others, startMs] = [await elsewhere(primary), Date.now()]
  const from = site.acks.length
  await site.untilWriting(others)
  await act(primary)
  await site.untilWriting(others)
  console.log(`${what} of ${primary.name}: I/O paused for ${Math.round(site.longestPauseMs(others, startMs) / 1000)} s`)
  const writersOf = ({ metadata }: Pod) =>
    new Set(
      site.acks
        .slice(from)
        .map(({ writer }) => writer)
        .filter((one) => one.startsWith(metadata!.name!)),
    )
  expect(others.map((pod) => writersOf(pod).size)).toEqual([1, 1])
  return primary
}

async function expectNoLoss(): Promise<void> {
  await site.untilSettled()
  expect([...site.errors, ...(await site.losses())]).toEqual([])
}

async function startPod(name: string, claimName: string, script: string, nodeName: string): Promise<void> {
  const spec = { ...restrictedSpec(['sh', '-c', script], claimName), terminationGracePeriodSeconds: 1 }
  const nodeSelector = { 'kubernetes.io/hostname': nodeName }
  await site.shop.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { ...spec, nodeSelector } })
  await until(`${name} runs`, async () => isServing(await podNamed(name)))
}

describeIf(process.arch === 'x64', 'real hosts need x86-64')('a shared volume', () => {
  beforeAll(async () => {
    site = await SharedShop.open()
    await site.install()
  }, 3600_000)
  afterAll(() => site?.close(), 300_000)

  test('works on three servers in a confined namespace, with fsGroup and subPath, and grows', async () => {
    const pod = (await site.replicas())[0]!.metadata!.name!
    expect((await site.kubectl('exec', pod, '--', 'stat', '-c', '%u:%g', '/data/counter')).trim()).toBe('1000:2000')
    expect((await site.servers[0]!.skein(['check'])).stdout).toMatch(/^shared-volumes +ok/m)
    await site.kubectl('patch', 'pvc', 'files', '-p', '{"spec":{"resources":{"requests":{"storage":"20Gi"}}}}')
    const capacity = () => site.kubectl('get', 'pvc', 'files', '-o', 'jsonpath={.status.capacity.storage}')
    await until('the volume has grown', async () => (await capacity()).trim() === '20Gi')
    const sizeKb = await site.kubectl('exec', pod, '--', 'sh', '-c', "df -Pk /data | awk 'END { print $2 }'")
    expect(Number(sizeKb) / 2 ** 20).toBeWithin(18, 20.01)
    await expectNoLoss()
  })

  test('is closed to other namespaces and to the LAN', async () => {
    const [primary, volume] = [await site.untilSettled(), await site.volume()]
    const server = formatAddress(
      peerOf(JSON.parse(await site.kubectl('get', 'node', primary.name, '-o', 'json')))!.nodeAddress,
    )
    const port = portOf(volume)
    const connect = `import socket
s = socket.socket(); s.settimeout(5); s.bind(('', 600)); print('open' if s.connect_ex(('${server}', ${port})) == 0 else 'closed')`
    const other = site.servers.find((one) => one !== primary)!
    const pod = (name: string, nodeName: string, more: object = {}, volumeMounts: object[] = []) => {
      const containers = [{ name, image, command: ['python3', '-c', connect], volumeMounts }]
      return {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name },
        spec: { nodeName, restartPolicy: 'Never', containers, ...more },
      }
    }
    const volumes = [{ name: 'v', nfs: { server, path: `/${volume.metadata!.name}` } }]
    const all = [
      pod('near', primary.name),
      pod('far', other.name),
      // A pod in the host's network counts as the node. It shows that the others try the right address.
      pod('host', primary.name, { hostNetwork: true }),
      pod('inline', other.name, { volumes }, [{ name: 'v', mountPath: '/v' }]),
    ]
    const kubectl = (...args: string[]) => site.shop.office.kubectl(['-n', 'default', ...args])
    await site.shop.office.kubectl(['-n', 'default', 'create', '--validate=false', '-f', '-'], {
      stdin: manifest(...all),
    })
    const results: string[] = []
    for (const name of ['near', 'far', 'host']) {
      await until(
        `${name} has tried`,
        async () => (await podNamed(name, '-n', 'default')).status!.phase === 'Succeeded',
      )
      results.push((await kubectl('logs', name)).trim())
    }
    await until('the inline volume is refused', async () =>
      /FailedMount.*refused/.test(await kubectl('describe', 'pod', 'inline')),
    )
    await kubectl('delete', 'pods', '--all')
    expect(results).toEqual(['closed', 'closed', 'open'])
    await site.router.output(['ip', 'route', 'add', server, 'via', site.shop.addressOf(primary)])
    const fromLan = site.router.output(['timeout', '5', 'bash', '-c', `exec 3<>/dev/tcp/${server}/${port}`])
    expect(
      await fromLan.then(
        () => 'open',
        () => 'closed',
      ),
    ).toBe('closed')
  })

  test('keeps two replicas serving while each server is drained', async () => {
    for (const server of site.servers) {
      await site.untilSettled()
      const [others, startMs] = [await elsewhere(server), Date.now()]
      await site.shop.office.kubectl(['drain', server.name, '--ignore-daemonsets', '--timeout=600s'], {
        timeoutMs: 660_000,
      })
      await until('the volume has left', async () => (await site.volume()).status.primary !== server.name)
      await site.untilWriting(others)
      console.log(
        `drain of ${server.name}: I/O paused for ${Math.round(site.longestPauseMs(others, startMs) / 1000)} s`,
      )
      const uids = (pods: Pod[]) =>
        pods.map(({ metadata, status }) => [metadata!.uid, status!.containerStatuses![0]!.restartCount])
      expect(uids(await site.replicas())).toEqual(uids(others))
      expect(await nfsMounts(server)).toBe('')
      await site.kubectl('uncordon', server.name)
    }
    await expectNoLoss()
  })

  test('loses nothing, and gives no process an error, when its primary loses power', async () => {
    for (let cut = 0; cut < Number(process.env.SKEIN_POWER_CUTS ?? 10); cut++) {
      const primary = await disturb('power cut', (server) => server.powerOff())
      await primary.start()
      await expectNoLoss()
    }
  })

  test('is served through a restart of the agent, and a reboot of its primary with a client', async () => {
    await disturb('agent restart', ({ machine }) => machine.output('systemctl restart skein'))
    await site.shop.cluster.untilReady()
    const primary = await disturb('reboot', async (server) => {
      const { reboots } = server
      await server.machine.run('systemctl reboot')
      await until('it has rebooted', async () => server.reboots > reboots)
    })
    await primary.boot()
    expect(
      await primary.machine.output('journalctl --boot=-1 | grep -Ei "unmounting timed out|not unmounted" || true'),
    ).toBe('')
    await expectNoLoss()
  })

  test('fails over while the site is cut off', async () => {
    const primary = await disturb('power cut during a cut', async (server) => {
      await site.shop.cutLine()
      for (const one of site.servers) await site.shop.untilState(one, 'branch')
      await server.powerOff()
    }).finally(() => site.shop.restoreLine())
    await primary.start()
    await expectNoLoss()
  })

  test('on a copy, restarts its pods only after a loss, and a dead server keeps no pod from being deleted', async () => {
    await site.kubectl('scale', 'deployment', 'files', '--replicas=0')
    await site.shop.create(sharedClaim('copy', 'copied'))
    const [first, ...rest] = site.servers as [RealServer, ...RealServer[]]
    await startPod('first', 'copy', 'echo first > /data/starts; exec sleep 86400', first.name)
    await until('there is a copy', async () => (await site.volume('copy')).status.copies.length > 0)
    const { copies } = (await site.volume('copy')).status
    const client = rest.find(({ name }) => !copies.includes(name))!
    await startPod('second', 'copy', 'echo second >> /data/starts; exec sleep 86400', client.name)
    await site.kubectl('cordon', first.name)
    await site.kubectl('delete', 'pod', 'first')
    await until('the volume has moved', async () => (await site.volume('copy')).status.primary !== first.name)
    const starts = async () => (await site.kubectl('exec', 'second', '--', 'cat', '/data/starts')).trim()
    expect(await starts()).toBe('first\nsecond')
    await site.kubectl('uncordon', first.name)

    // This class does not fail over, so the pod's writes wait for ever.
    await startPod('third', 'copy', 'while sleep 0.1; do echo unsynced; done > /data/open', client.name)
    const primary = site.named((await site.volume('copy')).status.primary)
    await primary.powerOff()
    await site.kubectl('delete', 'pod', 'third', '--wait=false')
    await until('the pod is gone', async () => (await site.shop.pods(site.shop.office)).length === 1)
    await site.shop.office.ask('volumes', 'promote', 'retail/copy', '--force', '--yes')
    await until('the pod has restarted', async () => (await starts()) === 'first\nsecond\nsecond')
    await site.kubectl('delete', 'pod', 'second')
    expect(await nfsMounts(client)).toBe('')
    await primary.start()
  })

  test('leaves no mount or server when its namespace is deleted', async () => {
    await site.kubectl('scale', 'deployment', 'files', '--replicas=3')
    await until('three replicas run', async () => (await site.replicas()).length === 3)
    await site.untilWriting(await site.replicas())
    await site.kubectl('delete', 'namespace', 'retail', '--wait=false')
    await until('the namespace is gone', async () => !(await site.kubectl('get', 'namespaces')).includes('retail'))
    for (const server of site.servers) {
      const left = () => server.machine.output("grep ' nfs4 ' /proc/mounts; grep -h skein-nfs /proc/[0-9]*/comm; true")
      await until(`${server.name} is clean`, async () => (await left()) === '')
    }
    expect(site.errors).toEqual([])
  })
})
