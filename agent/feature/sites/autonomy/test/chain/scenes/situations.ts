/** The manual's table of failures. `scripts/reference` generates it from this list, and the simulator asserts each result. */

import { plannedStops } from './planned-stops.ts'
import {
  blackout,
  guarded,
  pair,
  type Situation,
  takeover,
  withArbiter,
  withoutRouter,
  withRouter,
} from './situation.ts'
import { yields } from './yield-scenes.ts'

export const situations = {
  'power-cut': {
    situation: 'The primary loses power',
    result: 'fails over',
    remark: '`skein site check` predicts the time.',
    isPredicted: true,
    act: ({ primary }) => primary.cutPower(),
  },
  'firmware-arp': {
    situation: 'The primary is dead, but its firmware answers ARP',
    result: 'fails over',
    shapes: withoutRouter,
    isPredicted: true,
    act({ primary }) {
      primary.answersArpWhenOff = true
      primary.cutPower()
    },
  },
  'router-firmware-arp': {
    situation: 'The same, with `tieBreaker: router`',
    result: 'waits',
    remark: 'Unplug its network cable. Do the same for a dead standby that answers ARP.',
    shapes: withRouter,
    act({ primary }) {
      primary.answersArpWhenOff = true
      primary.cutPower()
    },
  },
  'no-data-disk': {
    situation: 'The primary reboots at once, but without its data disk',
    result: 'fails over',
    remark: 'With `tieBreaker: router`, it waits until you switch it off.',
    shapes: withoutRouter,
    act({ primary }) {
      primary.cutPower()
      primary.hasPower = true
    },
  },
  'pulled-cable': {
    situation: "The primary's network cable is pulled",
    result: 'fails over',
    act: ({ primary }) => primary.setCable(false),
  },
  'isolated-guard-hangs': {
    situation: "The primary's cable is pulled, and its guard hangs",
    result: 'fails over',
    remark: 'The watchdog resets the primary. The former pod may run until then, but cannot write to the volume.',
    shapes: guarded,
    async act({ shop, primary }) {
      primary.setCable(false)
      await shop.wait(6, 9)
      primary.guard.hang(true)
    },
  },
  'no-watchdog': {
    situation: 'The same, on a server without a watchdog',
    result: { copied: 'two writers', mirrored: 'fails over' },
    remark: 'The former pod keeps running, but cannot write to the volume.',
    shapes: guarded,
    mayOverlap: true,
    async act({ shop, primary }) {
      primary.watchdog = 'none'
      await shop.wait(2)
      primary.setCable(false)
      primary.guard.hang(true)
    },
  },
  'arp-proxy': {
    situation: 'The primary is isolated behind a bridge that answers ARP for other hosts',
    result: 'fails over',
    remark: 'Some Wi-Fi repeaters do this.',
    act({ primary }) {
      primary.hasArpProxy = true
      primary.setCable(false)
    },
  },
  'guard-hangs': {
    situation: "The primary's guard hangs",
    result: 'continues',
    remark: 'The agent starts another guard.',
    shapes: guarded,
    act: ({ primary }) => primary.guard.hang(),
  },
  'guard-not-replaced': {
    situation: 'The same, and no other guard starts',
    result: 'fails over',
    remark: 'The watchdog resets the primary.',
    shapes: guarded,
    act: ({ primary }) => primary.guard.hang(true),
  },
  'agent-fails': {
    situation: "The primary's agent crashes or hangs",
    result: 'continues',
    act: ({ shop, primary }) => (shop.world.random.chance(0.5) ? primary.killAgent() : primary.setStalled(true)),
  },
  'mirror-killed': {
    situation: "The primary's mirror process is killed",
    result: { mirrored: 'pauses' },
    remark: 'The agent starts the process again, and restarts the pod.',
    act: ({ primary }) => primary.mirror.kill(),
  },
  'mirror-port-closed': {
    situation: 'A firewall blocks TCP port 29000 between the two servers',
    result: { mirrored: 'pauses' },
    remark: 'The mirror is outdated until the port is open again, so nothing can fail over.',
    act: ({ standby }) => Object.assign(standby.mirror, { isPortBlocked: true }),
  },
  'standby-dies': {
    situation: 'The standby loses power',
    result: { copied: 'continues', mirrored: 'pauses' },
    remark: 'With `tieBreaker: router`, the pod may be frozen for a few seconds.',
    shapes: withoutRouter,
    act: ({ standby }) => standby.cutPower(),
  },
  'standby-and-arbiter': {
    situation: 'The standby and the third vote fail at the same time',
    result: 'waits',
    remark: `The primary cannot tell that from a pulled cable. ${takeover}`,
    shapes: withArbiter,
    async act({ shop, standby }) {
      shop.setArbiter(false)
      await shop.wait(0, 15)
      standby.cutPower()
    },
  },
  'standby-dies-during-cut': {
    situation: 'The standby loses power 30 s or more after the site was cut off',
    result: { mirrored: 'pauses' },
    remark:
      'The standby has [waived its failover](failover.md#mirrors-without-a-third-vote), or the primary has the only vote.',
    shapes: { thirdVote: ['cluster'] },
    async act({ shop, standby }) {
      shop.setLine(false)
      await shop.wait(30, 80)
      standby.cutPower()
    },
  },
  'two-of-three-die': {
    situation: 'The third server loses power, and the standby 20 s or more later',
    result: { mirrored: 'pauses' },
    shapes: { thirdVote: ['third server'] },
    async act({ shop, primary, standby }) {
      primary.others.find((other) => other !== standby)!.cutPower()
      await shop.wait(20, 40)
      standby.cutPower()
    },
  },
  'standby-dies-with-vote': {
    situation: "The standby loses power while the primary's agent restarts",
    result: { copied: 'continues', mirrored: 'pauses' },
    remark: 'If the agent takes more than a few seconds to start, the pod is frozen until then.',
    shapes: pair,
    async act({ primary, standby }) {
      await primary.stopAgent()
      standby.cutPower()
      primary.start()
    },
  },
  'switch-off': {
    situation: 'The switch is off for a while',
    result: 'pauses',
    remark: 'Writes resume when the switch is back.',
    async act({ shop }) {
      for (const server of shop.servers) server.setCable(false)
      await shop.wait(20, 120)
      shop.reconnect()
    },
  },
  'only-voter-dies': {
    situation: 'The primary loses power during a long internet outage',
    result: 'waits',
    remark: `It had the only vote. ${takeover}`,
    shapes: { thirdVote: ['cluster'] },
    async act({ shop, primary }) {
      shop.setLine(false)
      await shop.wait(70, 90)
      primary.cutPower()
    },
  },
  'death-during-cut': {
    situation: 'The same, with a local witness, a third server or `tieBreaker: router`',
    result: 'fails over',
    shapes: { thirdVote: ['witness', 'router', 'third server'] },
    isPredicted: true,
    async act({ shop, primary }) {
      shop.setLine(false)
      await shop.wait(70, 90)
      primary.cutPower()
    },
  },
  'dead-witness': {
    situation: 'The primary loses power while the witness has been down for two minutes',
    result: 'fails over',
    remark: "The cluster's voters stand in for the witness, unless the cluster has only these two servers.",
    shapes: { thirdVote: ['witness'] },
    async act({ shop, primary }) {
      shop.setArbiter(false)
      await shop.wait(110, 130)
      primary.cutPower()
    },
  },
  'witness-returns': {
    situation: 'The witness returns, then the site is cut off, and then the primary loses power',
    result: 'fails over',
    shapes: { thirdVote: ['witness'] },
    async act({ shop, primary }) {
      shop.setArbiter(false)
      await shop.wait(110, 130)
      shop.setArbiter(true)
      await shop.wait(0, 200)
      shop.setLine(false)
      await shop.wait(70, 90)
      primary.cutPower()
    },
  },
  'outdated-mirror': {
    situation: 'The primary loses power while the mirror is outdated or resynchronizing',
    result: { mirrored: 'waits' },
    remark: 'See `skein volumes promote --force`.',
    async act({ shop, primary, standby }) {
      standby.setCable(false)
      await shop.wait(25)
      standby.setCable(true)
      await shop.wait(0, 3)
      primary.cutPower()
    },
  },
  'blackout-both-boot': {
    situation: 'Both servers lose power, and boot within two minutes of each other, the standby first',
    result: { copied: 'pauses', mirrored: 'moves' },
    shapes: withArbiter,
    async act({ shop, primary, standby }) {
      await blackout(standby)
      await shop.wait(80, 105)
      primary.start()
    },
  },
  'blackout-primary-boots': {
    situation: 'Both lose power, and only the primary boots',
    result: 'pauses',
    shapes: withArbiter,
    act: ({ primary }) => blackout(primary),
  },
  'blackout-standby-boots': {
    situation: 'Both lose power, and only the standby boots',
    result: 'fails over',
    remark: 'It first waits several minutes for the primary.',
    shapes: withArbiter,
    act: ({ standby }) => blackout(standby),
  },
  'blackout-no-arbiter': {
    situation: 'Both lose power, and one boots without the third vote or with `tieBreaker: router`',
    result: 'waits',
    remark: takeover,
    shapes: { thirdVote: ['cluster', 'witness', 'router'] },
    act({ shop }) {
      if (shop.shape.thirdVote !== 'router') shop.setArbiter(false)
      return blackout(shop.world.random.pick(shop.servers))
    },
  },
  ...yields,
  ...plannedStops,
  'only-the-router': {
    situation: 'With `tieBreaker: router`, both servers reach the router but not each other',
    result: 'two writers',
    shapes: withRouter,
    act({ shop }) {
      shop.setLine(false)
      for (const server of shop.servers) server.drop('frames', server.others)
    },
  },
} satisfies Record<string, Situation>
