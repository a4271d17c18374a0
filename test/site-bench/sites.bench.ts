/**
 * `scripts/bench sites [SCENE...]`: head office and a shop on real agents. Each scene prints its figures, and fails if an
 * invariant is broken. Scenes: main, power, conflict, slow-line, faults, long-cut; with PostgreSQL: router, witness,
 * takeover, reboots, ticks, flaps, idle. Default: all, which takes four hours.
 *
 *   --cut-seconds 3600   length of the long cut
 *   --faults 100         the least number of faults or flaps --seed 1   selects the faults
 *   --logs DIRECTORY     keep the agents' logs there
 */

import { cp } from 'node:fs/promises'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Shop, smallShop } from '../lab/sites/shop.ts'
import type { SiteClusterOptions } from '../lab/sites/site-cluster.ts'
import { tillImages } from '../lab/sites/till.ts'
import { playFaults } from './faults.ts'
import { playImageConflict } from './image-conflict.ts'
import { playLongCut } from './long-cut.ts'
import { playMainScene } from './main-scene.ts'
import { playPowerCuts } from './power-cuts.ts'
import type { SceneContext } from './scene.ts'
import {
  playDeaths,
  playDeathsWithWitness,
  playFlaps,
  playIdle,
  playReboots,
  playTakeover,
  playTicksInCut,
} from './selling.ts'
import { playSlowLine } from './slow-line.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    'cut-seconds': { type: 'string', default: '3600' },
    faults: { type: 'string', default: '100' },
    seed: { type: 'string', default: '1' },
    logs: { type: 'string' },
  },
})

function integer(option: 'cut-seconds' | 'faults' | 'seed'): number {
  if (/^[1-9]\d*$/.test(values[option])) return Number(values[option])
  throw new Error(`--${option} must be a positive integer`)
}

const [cutSeconds, faults, seed] = [integer('cut-seconds'), integer('faults'), integer('seed')]

const withTill = { ...smallShop, images: tillImages }

// A packet between the sites crosses two uplinks, so the round trip is twice that of `line`.
const scenes: Record<string, { play(context: SceneContext): Promise<string> } & Partial<SiteClusterOptions>> = {
  main: { play: playMainScene },
  power: { play: playPowerCuts },
  conflict: { play: playImageConflict, images: ['busybox', 'nginx'] },
  'slow-line': { play: playSlowLine, line: { bitsPerSecond: 256_000, roundTripMs: 300, lossPercent: 0 } },
  // The delay makes a merge long enough to be interrupted.
  faults: {
    play: (context) => playFaults(context, faults, seed),
    line: { roundTripMs: 50, lossPercent: 0 },
    diskMb: 600,
  },
  'long-cut': { play: (context) => playLongCut(context, cutSeconds) },
  router: { play: (context) => playDeaths(context, () => context.shop.useRouter()), ...withTill },
  witness: { play: playDeathsWithWitness, ...withTill },
  takeover: { play: playTakeover, ...withTill },
  reboots: { play: playReboots, ...withTill },
  ticks: { play: (context) => playTicksInCut(context, cutSeconds), ...withTill },
  flaps: { play: (context) => playFlaps(context, faults, seed), ...withTill },
  idle: { play: playIdle, ...withTill },
}
const names = positionals.length > 0 ? positionals : Object.keys(scenes)
for (const name of names)
  if (!Object.hasOwn(scenes, name)) throw new Error(`there is no scene ${name}; use ${Object.keys(scenes).join(', ')}`)

const interruption = new AbortController()
const { signal } = interruption
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => interruption.abort())
const rest = (seconds: number) => sleep(seconds * 1000, undefined, { signal })
const print = (line: string) => console.log(`  ${new Date().toISOString().slice(11, 19)} ${line}`)

async function run(name: string): Promise<string> {
  const { play, ...options } = scenes[name]!
  console.log(name)
  const shop = await Shop.open('sites', { ...options, signal })
  try {
    await shop.start()
    const figures = await play({ shop, print, rest })
    print(`${figures}; load average ${loadavg()[0]!.toFixed(1)}`)
    return figures
  } catch (error) {
    if (!signal.aborted) console.error(error, await shop.describe())
    process.exitCode = signal.aborted ? 130 : 1
    return 'FAILED'
  } finally {
    if (values.logs !== undefined)
      for (const server of shop.cluster.servers)
        await cp(join(server.directory, 'agent.log'), join(values.logs, `${name}-${server.name}.log`)).catch(
          console.error,
        )
    await shop.close()
  }
}

const summary: string[] = []
for (const name of names) if (!signal.aborted) summary.push(`${name} ${await run(name)}`)
console.log(`sites: ${summary.join('; ')}`)
