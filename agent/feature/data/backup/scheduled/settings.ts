import { durationMs } from '../../../../framework/duration.ts'
import type { Keys } from '../../../../framework/settings.ts'

export const scheduleByDefault = { every: '1d', keep: '7' }

export const maxKeep = 1000

export interface Schedule {
  /** Undefined: no snapshot is taken automatically. */
  everyMs?: number
  /** On each node that keeps snapshots, and in each destination. */
  keep: number
}

export const scheduleKeys = {
  every: {
    default: scheduleByDefault.every,
    parse(text, reject) {
      if (text === 'never') return 'never' as const
      const everyMs = durationMs(text) ?? 0
      return everyMs >= 10_000 && everyMs <= 366 * 24 * 3600_000
        ? everyMs
        : reject('expected never, or from 10s to 366d, such as 6h')
    },
  },
  keep: {
    default: scheduleByDefault.keep,
    parse(text, reject) {
      const count = /^\d{1,4}$/.test(text) ? Number(text) : 0
      return count >= 1 && count <= maxKeep ? count : reject(`expected a number from 1 to ${maxKeep}`)
    },
  },
} satisfies Keys
