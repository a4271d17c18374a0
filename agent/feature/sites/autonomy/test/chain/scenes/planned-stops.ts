import { type VolumeRecord, volumeRecordPrefix } from '../../../../../../../api/object/volume-kind.ts'
import type { Scene } from '../scene.ts'
import type { Server } from '../server.ts'
import type { Shop } from '../shop.ts'
import { blackout, type Situation, takeover, withArbiter, withRouter } from './situation.ts'

/** Switches `first` off, and the others after `pause`. */
async function switchOff(first: Server, pause: Promise<unknown>): Promise<void> {
  await Promise.all([first.shutDown(), ...first.others.map((other) => pause.then(() => other.shutDown()))])
}

/** In any order, within the 15 s of a fast clock. */
const switchOffTogether = (shop: Shop): Promise<void> =>
  switchOff(shop.world.random.pick(shop.servers), shop.wait(0, shop.world.random.pick([0.01, 13, 13])))

const night =
  (boots: 'primary' | 'standby'): Scene['act'] =>
  async (cast) => {
    await switchOffTogether(cast.shop)
    await blackout(cast[boots])
  }

export const plannedStops = {
  shutdown: {
    situation: 'The primary is rebooted or shut down',
    result: 'moves',
    act: ({ shop, primary }) => primary.shutDown(shop.world.random.pick(['reboot', 'poweroff'] as const)),
  },
  'night-primary-boots': {
    situation: 'Both are shut down within 15 s, and only the primary boots',
    result: 'pauses',
    shapes: { thirdVote: ['cluster', 'witness', 'router'] },
    act: night('primary'),
  },
  'night-standby-boots': {
    situation: 'The same, and only the standby boots',
    result: 'moves',
    shapes: withArbiter,
    act: night('standby'),
  },
  'night-router-standby-boots': {
    situation: 'The same, with `tieBreaker: router`',
    result: 'waits',
    remark: `The primary has the only vote, as it has after a shutdown without the third vote. ${takeover}`,
    shapes: withRouter,
    act: night('standby'),
  },
  'night-arbiter-fails': {
    situation: 'Both are shut down within 15 s, the third vote fails afterwards, and only one boots',
    result: 'waits',
    remark: takeover,
    shapes: withArbiter,
    async act({ shop }) {
      await switchOffTogether(shop)
      shop.setArbiter(false)
      await blackout(shop.world.random.pick(shop.servers))
    },
  },
  'last-boots': {
    situation: 'The primary is shut down before the standby, and only the standby boots',
    result: 'moves',
    shapes: withArbiter,
    async act({ shop, primary, standby }) {
      await switchOff(primary, shop.wait(0, 60))
      await blackout(standby)
    },
  },
  'first-boots': {
    situation: 'The primary is off before the standby is shut down, and only the former primary boots',
    result: 'waits',
    remark: 'The server that stopped last has newer data.',
    shapes: withArbiter,
    async act({ shop, primary }) {
      await switchOff(primary, shop.wait(35, 60))
      await blackout(primary)
    },
  },
} satisfies Record<string, Situation>

/** Resolves when the primary's copy of the site log shows the handover as flushed, or the next primary. */
function untilHandover({ name, siteLogs }: Server, stage: 'flushed' | 'committed'): Promise<void> {
  return new Promise((resolve) =>
    siteLogs!.onChange(() => {
      const { primary, handover } = siteLogs!.own!.records.list<VolumeRecord>(volumeRecordPrefix)[0]!.value.status
      if (stage === 'flushed' ? handover?.flushed : primary !== name) resolve()
    }),
  )
}

/** Further ways in which all servers stop, which the manual does not list. */
export const stopRaces = {
  'standby-stops-first': {
    result: 'pauses',
    shapes: { thirdVote: ['cluster', 'witness', 'router'] },
    async act({ shop, primary, standby }) {
      await switchOff(standby, shop.wait(0, 60))
      await blackout(primary)
    },
  },
  /** The standby begins to stop at any step of the handover, or of the votes' change. */
  'stop-during-handover': {
    result: 'moves',
    shapes: withArbiter,
    async act({ shop, primary, standby }) {
      const pause = untilHandover(primary, 'flushed').then(() => shop.wait(0, shop.world.random.pick([0.2, 2, 10])))
      await switchOff(primary, pause)
      await blackout(standby)
    },
  },
  /** The new primary flushes the volume back to a server that has not left yet. */
  'stop-after-commit': {
    result: 'pauses',
    shapes: withArbiter,
    async act({ primary }) {
      await switchOff(primary, untilHandover(primary, 'committed'))
      await blackout(primary)
    },
  },
  /** The pairing would outlast the arbiter by a minute. */
  'night-without-arbiter': {
    result: 'pauses',
    shapes: withArbiter,
    async act(cast) {
      cast.shop.setArbiter(false)
      await cast.shop.wait(35, 45)
      await night('primary')(cast)
    },
  },
  'night-both-boot-without-arbiter': {
    result: 'pauses',
    shapes: withArbiter,
    async act({ shop, primary, standby }) {
      await switchOffTogether(shop)
      shop.setArbiter(false)
      await blackout(standby)
      await shop.wait(0, 60)
      primary.start()
    },
  },
  /** The copy is not stale yet, so only the wait after a boot keeps it from being promoted. */
  'short-blackout': {
    result: { copied: 'pauses' },
    shapes: withArbiter,
    async act({ shop, primary, standby }) {
      for (const server of shop.servers) server.cutPower()
      await shop.wait(5)
      standby.start()
      await shop.wait(80, 100)
      primary.start()
    },
  },
  'night-of-three': {
    result: 'moves',
    shapes: { thirdVote: ['third server'] },
    async act(cast) {
      await night('standby')(cast)
      for (const server of cast.primary.others) server.start()
    },
  },
} satisfies Record<string, Scene>
