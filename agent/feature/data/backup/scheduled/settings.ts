import { durationMs } from '../../../../framework/duration.ts'
import { type SettingsData, SettingsSchema, settingsNamespace } from '../../../../framework/settings.ts'

/** The ConfigMap with the cluster's schedule. A restore brings it back, so that the default does not remove snapshots. */
export const scheduleObject = { namespace: settingsNamespace, name: 'skein-snapshots' }

export const scheduleByDefault = { every: '1d', keep: '7' }

export interface Schedule {
  /** Undefined: no snapshot is taken automatically. */
  everyMs?: number
  /** On each node that keeps snapshots, and in each destination. */
  keep: number
}

export const scheduleSchema = new SettingsSchema({
  keys: {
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
        return count >= 1 && count <= 1000 ? count : reject('expected a number from 1 to 1000')
      },
    },
  },
  // A misspelled `keep` must not let the default remove snapshots.
  refusesUnknownKeys: true,
  unknownKeyEffect: 'While the key is there, this release takes a backup daily and removes none',
})

/** From the ConfigMap's data. Throws an Error that says what is expected. */
export function parseSchedule(data?: SettingsData): Schedule {
  const { every, keep } = scheduleSchema.read(data)
  return every === 'never' ? { keep } : { everyMs: every, keep }
}

/** The ConfigMap's data after these changes. Throws an Error that says whether a change or the stored data is invalid. */
export function changedSchedule(stored: SettingsData | undefined, changes: SettingsData): typeof scheduleByDefault {
  parseSchedule(changes)
  const data = { ...scheduleByDefault, ...stored, ...changes }
  try {
    parseSchedule(data)
  } catch (error) {
    const { name, namespace } = scheduleObject
    throw new Error(
      `the stored schedule is invalid (${(error as Error).message}): correct it with kubectl edit configmap ${name} -n ${namespace}`,
    )
  }
  return data
}
