/** Scenes that only a safeguard gets right. mutations.ts removes each safeguard. */

import type { Scene } from '../scene.ts'
import type { Server } from '../server.ts'
import { pair } from './situation.ts'

export const three = { thirdVote: ['third server'], hasClockErrors: [false] } as const

export function separate(one: Server, other: Server, what: 'frames' | 'packets' = 'frames'): void {
  one.drop(what, [other])
  other.drop(what, [one])
}

export const races = {
  /** The primary gets the verdict `dead`, but a majority of hosts still renews its lease. */
  'one-report': {
    result: { copied: 'continues' },
    shapes: three,
    act({ primary, standby }) {
      primary.killAgent()
      separate(primary, standby)
    },
  },
  'late-reply': {
    result: { copied: 'fails over' },
    shapes: pair,
    async act({ shop, primary }) {
      primary.killAgent()
      primary.setCable(false)
      await shop.until(420, () => shop.primary !== primary)
      primary.setCable(true)
      await shop.wait(5)
    },
  },
  /** The primary still receives the standby's ARP requests. */
  'mute-primary': {
    result: { copied: 'fails over' },
    shapes: pair,
    act({ primary, standby }) {
      primary.killAgent()
      primary.drop('frames', [standby])
    },
  },
  'shared-vote': {
    result: { copied: 'fails over' },
    shapes: pair,
    async act({ shop, primary }) {
      shop.setLine(false)
      await shop.wait(80)
      await shop.heal()
      primary.setCable(false)
    },
  },
  /** The only voter's guard hangs with its watchdog disarmed, so the vote must not be shared. */
  'disarmed-guard': {
    result: { copied: 'continues' },
    shapes: pair,
    async act({ shop, primary }) {
      shop.setLine(false)
      await shop.wait(100)
      primary.guard.hang(true)
      shop.setLine(true)
      await shop.wait(10)
      primary.setCable(false)
    },
  },
  /** Both servers reach the router, and only ARP shows that the other is alive. */
  firewall: {
    result: { copied: 'waits' },
    shapes: { thirdVote: ['router'] },
    act: ({ primary, standby }) => separate(primary, standby, 'packets'),
  },
  /** Both servers claim the only vote. The primary is first. */
  split: {
    result: { copied: 'continues' },
    shapes: { thirdVote: ['cluster', 'witness'] },
    act: ({ primary, standby }) => separate(primary, standby),
  },
  /** Somebody power-cycles a server whose agent has stopped copying. */
  'stale-copy': {
    result: { copied: 'pauses' },
    shapes: pair,
    async act({ shop, primary }) {
      primary.killAgent()
      await shop.wait(60)
      primary.cutPower()
      await shop.wait(90)
      primary.start()
    },
  },
} satisfies Record<string, Scene>
