/** How the lab causes each situation of the manual's table of failures. The expected results are in that table. */
import { bootMs } from '../../../agent/control/object/failover-timing.ts'
import type { situations } from '../../../agent/feature/sites/autonomy/test/chain/scenes/situations.ts'
import { isolateBehindArpProxy, pullCables, separateServers } from '../../lab/faults/lan.ts'
import {
  answerOnlyArp,
  bootWithoutDataDisk,
  hangAgent,
  hangContainerd,
  hangGuard,
  shellOn,
} from '../../lab/faults/server.ts'
import { RealServer } from '../../lab/real-server.ts'
import type { Server } from '../../lab/server.ts'
import type { ProtectedTill, Roles } from './protected-till.ts'

export interface RealScene {
  /** Only real hosts have a watchdog, logind and an uptime of their own. */
  hosts?: 'real' | 'namespaces'
  /** Default: the rest of the cluster. */
  arbiter?: 'router' | 'witness'
  act(till: ProtectedTill, roles: Roles): Promise<unknown>
}

const unplug = (till: ProtectedTill, server: Server): Promise<void> => till.inject(pullCables(till.portOf(server)))

async function cutLine(till: ProtectedTill): Promise<void> {
  await till.shop.cutLine()
  await till.inject(() => till.shop.restoreLine())
}

export async function dieAnsweringArp(till: ProtectedTill, server: Server): Promise<void> {
  await till.inject(answerOnlyArp(server, till.portOf(server), till.shop.addressOf(server)))
  await till.cutPower(server, { keepsLink: true })
}

async function dieDuringLongCut(till: ProtectedTill, { primary }: Roles): Promise<void> {
  await cutLine(till)
  await Bun.sleep(80_000)
  await till.cutPower(primary)
}

async function stopBoth(till: ProtectedTill, how: 'cutPower' | 'shutDown', firstToBoot: Server): Promise<void> {
  await Promise.all(till.servers.map((server) => till[how](server)))
  await Bun.sleep(10_000)
  await till.boot(firstToBoot)
}

async function shutDownInTurn(till: ProtectedTill, { primary, standby }: Roles, firstToBoot: Server): Promise<void> {
  await till.shutDown(primary)
  await till.customers.untilServed()
  await till.shutDown(standby)
  await till.boot(firstToBoot)
}

const needsOwnCluster = 'A site yields only once in ten minutes, so the long test broken-server plays it.'
const playedByDrill = 'This test cannot stop its witness. The simulator and the drill do that.'

/** A text instead of a scene says why the lab does not play that situation. */
export const scenes: Record<keyof typeof situations, RealScene | string> = {
  'power-cut': { act: (till, { primary }) => till.cutPower(primary) },
  'firmware-arp': { act: (till, { primary }) => dieAnsweringArp(till, primary) },
  'router-firmware-arp': { arbiter: 'router', act: (till, { primary }) => dieAnsweringArp(till, primary) },
  'no-data-disk': {
    async act(till, { primary }) {
      await till.cutPower(primary, { keepsLink: true })
      await till.inject(bootWithoutDataDisk(primary))
    },
  },
  'pulled-cable': { act: (till, { primary }) => unplug(till, primary) },
  'isolated-guard-hangs': {
    hosts: 'real',
    async act(till, { primary }) {
      await unplug(till, primary)
      await Bun.sleep(6000)
      await till.inject(hangGuard(primary, { isUnkillable: true }))
    },
  },
  'no-watchdog': {
    hosts: 'namespaces',
    async act(till, { primary }) {
      await unplug(till, primary)
      await till.inject(hangGuard(primary, { isUnkillable: true }))
    },
  },
  'arp-proxy': { act: (till, { primary }) => till.inject(isolateBehindArpProxy(till.portOf(primary))) },
  'guard-hangs': { act: (till, { primary }) => till.inject(hangGuard(primary)) },
  'guard-not-replaced': {
    hosts: 'real',
    async act(till, { primary }) {
      await till.inject(hangGuard(primary, { isUnkillable: true }))
      const host = till.servers.find((server) => server === primary)!
      const { reboots } = host
      await till.shop.until('the watchdog resets the primary', async () => host.reboots > reboots)
      // Without firmware, a virtual machine could be back before the failover.
      await unplug(till, primary)
    },
  },
  'agent-fails': {
    async act(till, { primary }) {
      await primary.end('SIGKILL')
      await primary.start()
      await primary.ready(till.shop.patienceMs)
      await till.untilProtected()
      await till.inject(hangAgent(primary))
    },
  },
  'yield-disk': needsOwnCluster,
  'yield-network': needsOwnCluster,
  'yield-runtime': 'Only simulated: the lab has no fault that keeps containerd from starting again.',
  'yield-not-running-pod': { act: (till, { primary }) => till.inject(hangContainerd(primary)) },
  'mirror-killed': "The drill's step kill-mirror plays it.",
  'mirror-port-closed': "The drill's step standby-away plays it.",
  'standby-dies': { act: (till, { standby }) => till.cutPower(standby) },
  'standby-and-arbiter': {
    async act(till, { standby }) {
      await cutLine(till)
      await till.cutPower(standby)
    },
  },
  'standby-dies-during-cut': 'The long test server-deaths plays it.',
  'two-of-three-die': 'The long test server-deaths plays it.',
  'standby-dies-with-vote': {
    async act(till, { primary, standby }) {
      // `systemctl stop` would hand the vote over.
      if (primary instanceof RealServer) await primary.machine.output('systemctl restart --no-block skein')
      else await primary.end('SIGTERM')
      await Promise.all([till.cutPower(standby), primary.start()])
    },
  },
  'switch-off': {
    async act(till) {
      const switchOn = await pullCables(...till.servers.map((server) => till.portOf(server)))
      await Bun.sleep(40_000)
      await switchOn()
    },
  },
  'only-voter-dies': { act: dieDuringLongCut },
  'death-during-cut': { arbiter: 'witness', act: dieDuringLongCut },
  'dead-witness': playedByDrill,
  'witness-returns': playedByDrill,
  'outdated-mirror': {
    async act(till, { primary, standby }) {
      const plugIn = await pullCables(till.portOf(standby))
      await till.inject(plugIn)
      await till.customers.untilServed()
      await till.cutPower(primary)
      await plugIn()
    },
  },
  'blackout-both-boot': {
    hosts: 'real',
    async act(till, { primary, standby }) {
      await stopBoth(till, 'cutPower', standby)
      await Bun.sleep(70_000)
      await till.boot(primary)
    },
  },
  'blackout-primary-boots': { act: (till, { primary }) => stopBoth(till, 'cutPower', primary) },
  'blackout-standby-boots': { act: (till, { standby }) => stopBoth(till, 'cutPower', standby) },
  'blackout-no-arbiter': {
    async act(till, { primary }) {
      await cutLine(till)
      await stopBoth(till, 'cutPower', primary)
    },
  },
  shutdown: { hosts: 'real', act: (till, { primary }) => till.reboot(primary) },
  'night-primary-boots': { hosts: 'real', act: (till, { primary }) => stopBoth(till, 'shutDown', primary) },
  'night-standby-boots': { hosts: 'real', act: (till, { standby }) => stopBoth(till, 'shutDown', standby) },
  'night-router-standby-boots': {
    hosts: 'real',
    arbiter: 'router',
    act: (till, { standby }) => stopBoth(till, 'shutDown', standby),
  },
  'night-arbiter-fails': {
    hosts: 'real',
    async act(till, { primary }) {
      await Promise.all(till.servers.map((server) => till.shutDown(server)))
      await cutLine(till)
      await till.boot(primary)
    },
  },
  'last-boots': { hosts: 'real', act: (till, roles) => shutDownInTurn(till, roles, roles.standby) },
  'first-boots': { hosts: 'real', act: (till, roles) => shutDownInTurn(till, roles, roles.primary) },
  'only-the-router': {
    arbiter: 'router',
    async act(till, { primary }) {
      // A server that has just booted does not ask the router for its vote.
      for (const server of till.servers)
        await Bun.sleep(Math.max(0, bootMs - 1000 * Number.parseFloat(await shellOn(server, 'cat /proc/uptime'))))
      await cutLine(till)
      await till.inject(separateServers(till.portOf(primary).router))
    },
  },
}
