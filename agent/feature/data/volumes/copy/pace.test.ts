import { expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { builtInClasses } from '../control/classes.ts'
import { readClass } from '../control/parameters.ts'
import { isMemoryCard } from '../image/memory-card.ts'
import { EarlyChecks } from './early-checks.ts'
import { earlyIntervalMs, shortestIntervalMs, wantsEarlyCopies } from './pace.ts'

test('only skein-protected is copied early, unless its policy asks for less traffic', () => {
  const wanting = builtInClasses.filter((one) => wantsEarlyCopies(readClass(one)))
  expect(wanting.map(({ metadata }) => metadata!.name)).toEqual(['skein-protected'])
  const { mode, policy } = readClass(wanting[0]!)
  for (const change of [{ everySeconds: 11 }, { rateBytesPerSecond: 1e6 }])
    expect(wantsEarlyCopies({ mode, policy: { ...policy, ...change } })).toBe(false)
})

test('slow cycles and other busy volumes lengthen the interval', () => {
  expect([earlyIntervalMs(100, 0), earlyIntervalMs(800, 0), earlyIntervalMs(100, 1)]).toEqual([3000, 8000, 6000])
})

/** A volume whose last check began a minute ago. */
function checksOf({
  writtenBytes = 1,
  isOnMemoryCard = false,
  takesEarlyCopies = true,
  confirmed = 'head',
  cycleMs = 100,
} = {}): EarlyChecks {
  const startMs = performance.now() - 60_000
  const held = {
    volume: { spec: readClass(builtInClasses.at(-1)!) },
    image: { isOnMemoryCard, writtenBytes: async () => writtenBytes },
  }
  const cached = { head: { name: 'head' }, primary: { copies: { s2: { newest: { name: confirmed } } } } }
  const lastCheck = { startMs, endMs: startMs, hasTaken: true, writtenBytes: 0 }
  const senders = new Map([['s2', { takesEarlyCopies, answeredAtMs: startMs + cycleMs }]])
  return new EarlyChecks({ held, store: { cached } } as never, { lastCheck } as never, senders as never)
}

test('an early check needs writes, and a whole set that is ready for it', async () => {
  expect(await checksOf().dueInMs([checksOf()], [])).toBe(0)
  expect(await checksOf({ writtenBytes: 0 }).dueInMs([], [])).toBe(shortestIntervalMs)
  expect(await checksOf().dueInMs([], Array(100).fill(checksOf()))).toBeGreaterThan(10_000)
  for (const obstacle of [
    { isOnMemoryCard: true },
    { takesEarlyCopies: false },
    { confirmed: 'older' },
    { cycleMs: 30_000 },
  ]) {
    expect(await checksOf(obstacle).dueInMs([], [])).toBeGreaterThan(10_000)
    expect(await checksOf().dueInMs([checksOf(obstacle)], [])).toBeGreaterThan(10_000)
  }
})

test('a memory card is found below other devices, and assumed for an unknown device', () => {
  const sysfs = mkdtempSync(`${tmpdir()}/skein-sysfs-`)
  try {
    mkdirSync(`${sysfs}/dev/block`, { recursive: true })
    expect(isMemoryCard(0x20n, sysfs)).toBe(false)
    for (const [number, name] of Object.entries({ '8:1': 'sda1', '179:2': 'mmcblk0p2', '254:0': 'dm-0' })) {
      mkdirSync(`${sysfs}/class/block/${name}`, { recursive: true })
      symlinkSync(`${sysfs}/class/block/${name}`, `${sysfs}/dev/block/${number}`)
    }
    mkdirSync(`${sysfs}/class/block/dm-0/slaves/mmcblk0p2`, { recursive: true })
    expect([0x801n, 0xb302n, 0xfe00n, 0x20n].map((device) => isMemoryCard(device, sysfs))).toEqual([
      false,
      true,
      true,
      true,
    ])
  } finally {
    rmSync(sysfs, { recursive: true })
  }
})
