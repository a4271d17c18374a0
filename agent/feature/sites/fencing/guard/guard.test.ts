import { expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { until } from '../../../../../test/lab/until.ts'
import { freezeAfterMs, grantedLeaseMs } from '../../../../control/object/failover-timing.ts'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { ownsMachine } from '../../../../worker/host/machine-owner.ts'
import { freeze, isFrozen } from '../../../../worker/pod-freeze.ts'
import { hierarchies } from '../../../data/backup/volume/test/test-cgroup.ts'
import { Prober } from '../../failover/index.ts'
import { confirm } from '../protocol/confirmation.ts'
import { Exchange } from '../protocol/exchange.ts'
import { GuardedHost, hosts } from '../test/guarded-host.ts'
import { uninstallAfterPods, uninstallBeforePods } from '../uninstall.ts'
import { uptimeMs } from './files.ts'
import { openGuardSocket } from './socket.ts'

const instruct = ({ server, pod }: GuardedHost, leftMs: number) =>
  server.instruct({ pods: [pod], hosts, confirmedMs: uptimeMs() - freezeAfterMs + leftMs })
const untilFrozen = ({ pod }: GuardedHost, wanted = true) =>
  until(`frozen is ${wanted}`, () => isFrozen(pod.freezer) === wanted)
const untilTick = ({ files }: GuardedHost, atMs = uptimeMs()) =>
  until('the guard reports', () => (files.report?.atMs ?? 0) > atMs)
const scene = (name: string, run: (host: GuardedHost) => Promise<void>, hierarchy = hierarchies[0]!) =>
  test.concurrent(name, async () => {
    await using host = new GuardedHost(hierarchy)
    instruct(host, 0)
    await untilFrozen(host)
    await run(host)
  }, 120_000)

for (const hierarchy of hierarchies)
  scene(
    `${hierarchy}: neither a snapshot nor a new guard thaws a pod, and a replaced pod dies without a write`,
    async (host) => {
      const { writes, files, server, pod } = host
      const pid = files.guardPid!
      process.kill(pid, 'SIGSTOP')
      await (await freeze([{ ...pod, pauseProbes: () => () => {} }], 60_000))()
      await until('the hanging guard is replaced', () => {
        server.keepGuard()
        return files.report!.pid !== pid
      })
      expect(readFileSync(host.watchdog, 'latin1')).toMatch(/^\.*$/)
      const logs = new MemorySiteLogs('shop', 'b')
      await logs.of('shop')!.commit([{ key: 'pods/shop/db-0', version: 0, value: { uid: 'second', node: 'b' } }])
      await confirm(server, { own: logs.own, client: logs.of('shop')! })
      await host.writer.exited
      expect(host.writes).toBe(writes)
      await until('the guard exits', () => files.guardPid === undefined)
      expect(readFileSync(host.watchdog, 'latin1')).toMatch(/^\.+V$/)
    },
    hierarchy,
  )

scene('a fenced pod whose volume has gone back to main dies without a write, and stays banned', async (host) => {
  const { writes, files, server, pod } = host
  Object.assign(pod, { isOrdinal: false, volumes: ['data'] })
  const logs = new MemorySiteLogs('shop', 'b')
  await logs.of('shop')!.commit([
    { key: 'fences/a', version: 0, value: { isComplete: true } },
    { key: 'volumes/data', version: 0, value: { status: { primary: 'b' }, returnedAfter: 1 } },
  ])
  await confirm(server, { own: logs.own, client: logs.of('shop')! })
  expect(files.order!.banned).toEqual([pod])
  await host.writer.exited
  expect(host.writes).toBe(writes)
})

scene("without an agent, the partner's ARP replies keep the pod running", async (host) => {
  instruct(host, 8000)
  await untilTick(host, uptimeMs() + 9000)
  expect(host.server.isRunnable(host.pod)).toBe(true)
})

scene("grants over UDP keep the pod running, and without the partner's guard ARP does not", async (host) => {
  const { server, pod, files } = host
  const keys = ['01']
  const peers = { self: 'b', others: { a: { address: '192.168.7.2', keys } } }
  const partner = host.partner.enter(() => new Exchange(peers, openGuardSocket, uptimeMs))
  try {
    // No host has the first address, which therefore causes ICMP errors.
    server.setPeers({ self: 'a', others: { c: { address: '192.168.7.4', keys }, b: { address: hosts.b, keys } } })
    await until('the frozen guard grants', () => {
      partner.challenge()
      return partner.contacts.answeredMs.a !== undefined
    })
    expect(partner.contacts.grantedMs).toEqual({})
    const confirmedMs = uptimeMs() - grantedLeaseMs / 2
    server.instruct({ pods: [pod], hosts, confirmedMs, usesGrants: true })
    await untilTick(host, confirmedMs + grantedLeaseMs)
    expect([server.isRunnable(pod), files.report!.fenceWaitMs]).toEqual([true, 25_000])
  } finally {
    partner.close()
  }
  await untilFrozen(host)
})

scene('guards reach each other over IPv6 through stateful firewalls without a rule for their port', async (host) => {
  const rules =
    'table ip6 wall { chain in { type filter hook input priority 0; ct state established accept; meta l4proto udp reject; }; }'
  const exchanges = [host.network, host.partner].map((network, index) => {
    network.sh(`ip address add fd07::${index + 1}/64 dev eth0 nodad`)
    network.sh(`nft "${rules}"`)
    const others = { [1 - index]: { address: `fd07::${2 - index}`, keys: ['01'] } }
    return network.enter(() => new Exchange({ self: `${index}`, others }, openGuardSocket, uptimeMs))
  })
  try {
    await until('both get grants', () => {
      for (const exchange of exchanges) exchange.challenge()
      return exchanges.every(({ contacts }) => Object.keys(contacts.answeredMs).length === 1)
    })
  } finally {
    for (const exchange of exchanges) exchange.close()
  }
})

scene("the partner's own ARP requests prove nothing", async (host) => {
  host.partner.sh('ip link set eth0 arp off')
  const prober = host.partner.enter(() => new Prober())
  const timer = setInterval(() => host.partner.enter(() => prober.ask(new Map([['a', '192.168.7.2']]), [])), 300)
  instruct(host, 8000)
  await untilTick(host, uptimeMs() + 9000)
  clearInterval(timer)
  prober.close()
  expect(host.server.frozen).toEqual([host.pod])
})

scene('replies to a new address prove nothing, because the partner listens for the old address', async (host) => {
  host.network.sh('ip address del 192.168.7.2/24 dev eth0')
  host.network.sh('ip address add 192.168.7.9/24 dev eth0')
  instruct(host, 8000)
  await untilTick(host, uptimeMs() + 9000)
  expect(host.server.frozen).toEqual([host.pod])
})

scene('an exempt pod runs without its partner, and a terminated guard freezes it', async (host) => {
  host.partner.sh('ip link set eth0 down')
  const thaw = await freeze([{ ...host.pod, pauseProbes: () => () => {} }], 60_000)
  await untilTick(host, uptimeMs() + 1000)
  host.server.exempt()
  await untilFrozen(host, false)
  expect((await thaw()).hasHeld).toBe(false)
  process.kill(host.files.guardPid!, 'SIGTERM')
  await until('the guard exits', () => host.files.guardPid === undefined)
  await untilFrozen(host)
  expect(readFileSync(host.watchdog, 'latin1')).toEndWith('V')
})

scene('an exempt guard disarms, and the vote is not shared until it has armed again', async (host) => {
  const { files, server } = host
  const isArmed = () => readFileSync(host.watchdog, 'latin1').endsWith('.')
  server.exempt()
  await until('the watchdog is disarmed', () => !isArmed() && files.report!.atMs >= files.report!.armedUntilMs!)
  process.kill(files.guardPid!, 'SIGSTOP')
  const mayShare = files.prepareToShareVote()
  process.kill(files.guardPid!, 'SIGCONT')
  expect(mayShare).toBe(false)
  await until('the vote may be shared', () => files.prepareToShareVote())
  expect(isArmed()).toBe(true)
})

scene(
  'uninstalling kills a frozen pod and ends the guard',
  async (host) => {
    const { writes } = host
    await uninstallBeforePods(host)
    await host.writer.exited
    await uninstallAfterPods(host)
    expect([host.writes, host.files.order]).toEqual([writes, undefined])
    expect(readFileSync(host.watchdog, 'latin1')).toEndWith('V')
  },
  hierarchies.at(-1),
)

test("lab nodes and tests never get the machine's watchdog", () => {
  expect([ownsMachine('/lab'), ownsMachine('')]).toEqual([false, false])
})
