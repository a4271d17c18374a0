/**
 * An uncaught error ends the agent, because it may come from Raft or the store, and the minified executable cannot tell which feature threw it.
 * If that keeps happening, the node holds features back, so that it stays reachable and can be upgraded.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import type { Feature } from '../../framework/feature.ts'
import type { ListEntry } from '../../framework/lifecycle/feature-list.ts'
import type { OptionalFeature } from '../../framework/lifecycle/optional-features.ts'
import { release } from '../../framework/release.ts'

export interface Crashes {
  count: number
  error: string
}

/** An agent that runs for longer does more good with all its features than without them. */
const shortRunMs = 60_000
const holdMs = 600_000

/** The number of crashes in a row after which a feature is held back, by its `neededFor`. */
const crashLimits = { other: 3, serving: 5, pods: 7, repair: Number.POSITIVE_INFINITY }

/** Pure. */
export function holdsAfter(
  { count, error }: Crashes,
  entries: readonly ListEntry[],
): (feature: Feature) => OptionalFeature['hold'] {
  const kept = new Set<string>()
  for (const { feature, needs } of entries.toReversed())
    if (count < crashLimits[feature.neededFor ?? 'other'] || kept.has(feature.name))
      for (const { name } of [feature, ...needs]) kept.add(name)
  const reason = `held back for ${holdMs / 60_000} minutes, because the agent crashed ${count} times in a row with "${error}"`
  return ({ name }) => (kept.has(name) ? undefined : { reason, durationMs: holdMs })
}

/** Returns the crashes that directly preceded this start, and records the next one. Any other kind of restart resets the count. */
export function trackCrashes(file: string): Crashes {
  const build = `${release.version} ${release.commit}`
  let before: Crashes = { count: 0, error: '' }
  try {
    const stored = JSON.parse(readFileSync(file, 'utf8')) as Crashes & { build: string }
    writeFileSync(file, '')
    if (stored.build === build) before = stored
  } catch {
    // The file is absent or empty, unless the last run crashed.
  }
  const startMs = performance.now()
  const crash = (error: unknown): void => {
    try {
      console.error(error)
      const count = performance.now() - startMs < shortRunMs ? before.count + 1 : 1
      writeFileSync(file, JSON.stringify({ build, count, error: String(error).slice(0, 200) }), { mode: 0o600 })
    } finally {
      process.exit(1)
    }
  }
  process.on('uncaughtException', crash).on('unhandledRejection', crash)
  return before
}
