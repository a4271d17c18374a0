import { afterAll, expect, spyOn, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import moment from 'moment-timezone'
import { builtInZones, unpackZone } from './built-in.ts'
import { parseTzif } from './tzif.ts'
import { isTimeZone, ZoneDatabase, zoneNamed } from './zones.ts'

const hourMs = 3_600_000
const scratch = mkdtempSync(join(tmpdir(), 'skein-zones-'))
afterAll(() => rmSync(scratch, { recursive: true }))

/** Compiles zones with the system's own compiler, as a distribution does. */
function compile(source: string, version?: string, size = 'slim'): string {
  const directory = mkdtempSync(join(scratch, 'zoneinfo-'))
  const env = { PATH: `${process.env.PATH}:/usr/sbin` }
  const { exitCode } = Bun.spawnSync(['zic', '-b', size, '-d', directory, '-'], { stdin: Buffer.from(source), env })
  expect(exitCode).toBe(0)
  if (version) writeFileSync(join(directory, 'tzdata.zi'), `# version ${version}\n${source}`)
  return directory
}

const changed = 'Zone Europe/Berlin 5:00 - X05\nZone Europe/Newtown 6:00 - X06\n'
const winterMs = Date.UTC(2030, 0, 15)
const hoursIn = (database: ZoneDatabase, name: string) => (database.find(name)?.(winterMs) ?? Number.NaN) / hourMs

test.each([
  ['a newer version', '2099a', [5, 5, 6]],
  ['no version', undefined, [5, 5, 6]],
  ['an older version', '2020a', [1, 1, Number.NaN]],
])("a server's tzdata with %s", (_, version, expected) => {
  const database = new ZoneDatabase(compile(changed, version))
  expect(['Europe/Berlin', 'europe/berlin', 'Europe/Newtown'].map((name) => hoursIn(database, name))).toEqual(expected)
  expect(hoursIn(database, 'Asia/Calcutta')).toBe(5.5)
})

test('the built-in copy replaces a missing directory and a damaged file', () => {
  expect(hoursIn(new ZoneDatabase(join(scratch, 'missing')), 'America/Vancouver')).toBe(-7)
  const directory = compile(changed)
  const file = join(directory, 'Europe/Berlin')
  const whole = readFileSync(file)
  for (let length = 0; length < whole.length; length++) {
    writeFileSync(file, whole.subarray(0, length))
    expect(hoursIn(new ZoneDatabase(directory), 'Europe/Berlin')).toBe(1)
  }
})

test('a name reaches no other file', () => {
  const directory = compile('Zone localtime 1 - X01\nZone Europe/Berlin 1 - X01\n')
  mkdirSync(join(directory, 'Inner'))
  expect(new ZoneDatabase(directory).find('localtime')).toBeUndefined()
  for (const name of ['../Europe/Berlin', 'Europe', '/etc/localtime'])
    expect(new ZoneDatabase(join(directory, 'Inner')).find(name)).toBeUndefined()
})

test('an update of tzdata applies without a restart', () => {
  using now = spyOn(performance, 'now')
  const hoursAt = (minutes: number, directory: string): number => {
    process.env.TZDIR = directory
    now.mockReturnValue(1e9 + minutes * 60_000)
    return zoneNamed('Europe/Berlin')!(winterMs) / hourMs
  }
  try {
    expect([hoursAt(0, scratch), hoursAt(2, compile(changed, '2099a')), hoursAt(4, scratch)]).toEqual([1, 5, 1])
  } finally {
    delete process.env.TZDIR
  }
})

test.each(['slim', 'fat'])('%s files give the same offsets as zdump', (size) => {
  const directory = compile(
    `Rule N 2000 max - Mar lastSun 1:00u 1:00 -\nRule N 2000 max - Oct lastSun 1:00u 0 -
Rule S 2000 max - Sep Sun>=2 4:00u 0:30 -\nRule S 2000 max - Apr Sun>=1 3:00 0 -
Rule I 2000 max - Mar lastSun 1:00u 0 -\nRule I 2000 max - Oct lastSun 1:00u -1:00 -
Rule J 2000 max - Feb 10 24:00 1:00 -\nRule J 2000 max - Sep 21 24:00 0 -
Zone North 0:53:28 - LMT 1893\n 1:00 N %z\nZone West -2:00 N %z\nZone South 10:30 S %z\nZone Negative 1:00 I %z\nZone Fixed 3:30 J %z\n`,
    undefined,
    size,
  )
  for (const name of ['North', 'West', 'South', 'Negative', 'Fixed']) {
    const file = join(directory, name)
    const zone = parseTzif(readFileSync(file))
    const dump = Bun.spawnSync(['zdump', '-V', '-c', '1850,2060', file], { env: { ...process.env, LC_ALL: 'C' } })
    const lines = [...dump.stdout.toString().matchAll(/ {2}(\w{3} .*) UT = .* gmtoff=(-?\d+)/g)]
    expect(lines.length).toBeGreaterThan(200)
    for (const [line, time, seconds] of lines)
      expect([line, zone(Date.parse(`${time} UTC`))]).toEqual([line, Number(seconds) * 1000])
  }
})

test("the built-in copy gives the same offsets as its package's own reader", () => {
  const wrong: string[] = []
  for (const { name, packed } of builtInZones().zones.values()) {
    const [zone, expected] = [unpackZone(packed), moment.tz.zone(name)!]
    const times = [0, ...expected.untils.slice(0, -1).slice(0, 300)].flatMap((timeMs) => [timeMs - 1000, timeMs + 1000])
    if (times.some((timeMs) => Math.abs(zone(timeMs) + expected.utcOffset(timeMs) * 60_000) > 1)) wrong.push(name)
  }
  expect(builtInZones().zones.size).toBe(moment.tz.names().length)
  expect(wrong).toEqual([])
})

test('names of time zones', () => {
  for (const name of ['UTC', 'Europe/Berlin', 'America/Argentina/Buenos_Aires', 'Etc/GMT+5'])
    expect([name, isTimeZone(name)]).toEqual([name, true])
  for (const name of ['', 'Local', '+01:00', 'Mars/Olympus', 'Europe/Berlin '])
    expect([name, isTimeZone(name)]).toEqual([name, false])
})
