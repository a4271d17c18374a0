import { blackout, type Situation, takeover, withArbiter } from './situation.ts'

export const plannedStops = {
  shutdown: {
    situation: 'The primary is rebooted or shut down',
    result: 'moves',
    act: ({ primary }) => primary.shutDown(),
  },
  'night-primary-boots': {
    situation: 'Both are shut down together, and only the primary boots',
    result: 'pauses',
    shapes: withArbiter,
    async act({ primary, standby }) {
      await Promise.all([primary.shutDown(), standby.shutDown()])
      await blackout(primary)
    },
  },
  'night-standby-boots': {
    situation: 'Both are shut down together, and only the standby boots',
    result: 'waits',
    remark: `The primary has the only vote. ${takeover}`,
    shapes: withArbiter,
    async act({ primary, standby }) {
      await Promise.all([primary.shutDown(), standby.shutDown()])
      await blackout(standby)
    },
  },
  'last-boots': {
    situation: 'The primary is shut down before the standby, and only the standby boots',
    result: 'moves',
    shapes: withArbiter,
    async act({ shop, primary, standby }) {
      await primary.shutDown()
      await shop.wait(20)
      await standby.shutDown()
      await blackout(standby)
    },
  },
  'first-boots': {
    situation: 'The same, and only the former primary boots',
    result: 'waits',
    remark: 'The server that stopped last has newer data.',
    shapes: withArbiter,
    async act({ shop, primary, standby }) {
      await primary.shutDown()
      await shop.wait(20)
      await standby.shutDown()
      await blackout(primary)
    },
  },
} satisfies Record<string, Situation>
