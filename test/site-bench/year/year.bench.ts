/**
 * `scripts/bench year`: what a year of maintenance and faults costs the clients of three servers on one LAN.
 * docs/internals/benchmarks.md has the method.
 *
 *   --executable FILE  measure this executable instead of dist/skein
 *   --before FILE      the executable to compare with. Default: the last release
 *   --only SIDE        run only `this` or `before`. By default, both run at the same time.
 *   --real-hosts       real hosts, fewer clients, and reboots without a drain. Runs only this side.
 *   --events LIST      in this order, some of rollout,upgrade,crash,link,reboots,cable,power,blackout,replacement
 *   --out DIRECTORY    save each side's plays there, and the agents' logs
 *   --load             run nothing, and print the tables of the plays in --out
 */
import '../../lab/needs-root.ts'
import { loadavg } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { builtExecutable } from '../../lab/lab.ts'
import { releaseExecutable } from '../../lab/other-release.ts'
import type { PlayedEvent } from './accounting.ts'
import { yearEvents } from './events.ts'
import { Lan } from './lan.ts'
import { recordedTable } from './recorded.ts'
import { eventTables, headlineTable, lastLine, playLines, type Side, yearTables } from './report.ts'

const { values } = parseArgs({
  options: {
    executable: { type: 'string', default: builtExecutable },
    before: { type: 'string' },
    only: { type: 'string' },
    'real-hosts': { type: 'boolean' },
    events: { type: 'string' },
    out: { type: 'string' },
    load: { type: 'boolean' },
  },
})

const allNames = yearEvents.map(({ name }) => name)
const names = values.events?.split(',') ?? allNames
if (names.some((name) => !allNames.includes(name))) throw new Error(`--events must list some of ${allNames}`)
const sideNames = (['this', 'before'] as const).filter(
  (name) => name === (values.only ?? (values['real-hosts'] ? 'this' : name)),
)
if (sideNames.length === 0) throw new Error('--only must be this or before')
if (values.load && values.out === undefined) throw new Error('--load needs --out')
if (values.out !== undefined) process.env.SKEIN_TEST_LOGS = resolve(values.out)

const interruption = new AbortController()
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => interruption.abort())

const fileOf = (side: string): string => join(values.out!, `${side}.json`)

async function executableOf(side: string): Promise<string> {
  if (side === 'this') return resolve(values.executable)
  return values.before === undefined ? await releaseExecutable() : resolve(values.before)
}

/** After a failure, the side has only the events that were completed. */
async function measure(side: string, executable: string): Promise<Side> {
  const startMs = Date.now()
  const say = (line: string): void =>
    console.log(`${side}, ${Math.round((Date.now() - startMs) / 1000)} s, load ${loadavg()[0]!.toFixed(1)}: ${line}`)
  const events: PlayedEvent[] = []
  let availability: Side['availability']
  await using lan = await Lan.open(`year-${side}`, executable, interruption.signal, values['real-hosts'])
  lan.needsMirror = side === 'this'
  try {
    await lan.install()
    say('all clients are connected')
    for (const { play, ...event } of names.map((name) => yearEvents.find((one) => one.name === name)!)) {
      const plays = []
      for await (const played of play(lan)) {
        plays.push(played)
        const victim = played.roles.length > 0 ? ` on the server with ${played.roles.join(', ')}` : ''
        say([`${event.name}${victim}`, ...playLines(played)].join('\n'))
      }
      events.push({ ...event, plays })
      if (side === 'this')
        availability = JSON.parse(await lan.servers[0]!.ask('health', '--past', '-o', 'json')).availability
      if (values.out !== undefined) await Bun.write(fileOf(side), JSON.stringify({ name: side, events, availability }))
    }
  } catch (error) {
    say(`failed: ${(error as Error).message}`)
    process.exitCode = 1
  }
  return { name: side, events, availability }
}

async function measureAll(): Promise<Side[]> {
  const executables = await Promise.all(sideNames.map(executableOf))
  return Promise.all(sideNames.map((side, index) => measure(side, executables[index]!)))
}

const sides: Side[] = await (values.load
  ? Promise.all(sideNames.map((side) => Bun.file(fileOf(side)).json()))
  : measureAll())
console.log(['', ...sides.map(eventTables), yearTables(sides), headlineTable(sides), ''].join('\n\n'))
for (const { name, events, availability } of sides) {
  if (availability) console.log(`${recordedTable(events, availability)}\n`)
  const missing = allNames.filter((event) => !events.some((played) => played.name === event))
  if (missing.length > 0) console.log(`The year of "${name}" lacks these events: ${missing.join(', ')}`)
}
console.log(lastLine(sides[0]!))
