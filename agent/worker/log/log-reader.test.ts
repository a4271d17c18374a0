import { afterEach, beforeEach, expect, test } from 'bun:test'
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseLogLine } from './log-line.ts'
import { type LogReadOptions, readLog } from './log-reader.ts'

let directory: string
let file: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-log-'))
  file = join(directory, '0.log')
})
afterEach(() => rmSync(directory, { recursive: true }))

const time = (second: number) => `2026-01-01T00:00:${String(second).padStart(2, '0')}.123456789Z`
const line = (second: number, text: string, tag = 'F') => `${time(second)} stdout ${tag} ${text}\n`
const read = (rest: Partial<LogReadOptions> = {}) => {
  const reading = { file, follow: false, timestamps: false, isRunning: async () => true, ...rest }
  return new Response(readLog(reading)).text()
}

test('lines, partial lines, damaged lines', async () => {
  writeFileSync(
    file,
    `${line(1, 'one') + line(2, 'tw', 'P') + line(2, 'o')}rubbish\n${line(3, '')}${line(4, 'unended').trimEnd()}`,
  )
  expect(await read()).toBe('one\ntwo\n\n')
  expect(await read({ timestamps: true })).toBe(`${time(1)} one\n${time(2)} two\n${time(3)} \n`)
})

test('tail, since, limit', async () => {
  const text = (count: number) =>
    Array.from({ length: count }, (_, index) => line(index % 60, `line ${index}`)).join('')
  writeFileSync(file, text(20_000))
  expect(await read({ tailLines: 2 })).toBe('line 19998\nline 19999\n')
  expect((await read({ tailLines: 5000 })).split('\n').length).toBe(5001)
  expect(await read({ tailLines: 0 })).toBe('')
  expect(await read({ limitBytes: 10 })).toBe('line 0\nlin')
  writeFileSync(file, line(1, 'old') + line(5, 'new'))
  expect(await read({ sinceMs: Date.parse('2026-01-01T00:00:04Z') })).toBe('new\n')
  expect(await read({ sinceMs: Date.parse('2026-01-01T00:00:05.123Z') })).toBe('new\n')
  expect(await read({ sinceMs: Date.parse('2026-01-01T00:00:05.124Z') })).toBe('')
})

test('since is a time, whatever zone the runtime writes in, also where that changes', async () => {
  // 01:00, 01:30 and 02:00 in UTC, as a server in Berlin writes them when summer ends; one in New York; one in UTC.
  const berlin = ['03:00:00.000000001+02:00', '02:30:00.000000001+01:00', '03:00:00.000000001+01:00']
  const others = ['22:00:00.000000001-05:00', '04:00:00.000000001Z']
  writeFileSync(
    file,
    [...berlin, ...others].map((time, hour) => `2026-10-${hour === 3 ? 24 : 25}T${time} stdout F ${hour}\n`).join(''),
  )
  const since = (time: string) => read({ sinceMs: Date.parse(`2026-10-25T${time}Z`) })
  expect(await since('00:59:59')).toBe('0\n1\n2\n3\n4\n')
  expect(await since('01:15:00')).toBe('1\n2\n3\n4\n')
  expect(await since('01:45:00')).toBe('2\n3\n4\n')
  expect(await since('02:30:00')).toBe('3\n4\n')
  expect(await since('03:30:00')).toBe('4\n')
})

test('rotated files are read too: all of them, a tail, since a time, and in the middle of a rotation', async () => {
  writeFileSync(`${file}.20260101-000002`, line(1, 'a') + line(2, 'b'))
  writeFileSync(`${file}.20260101-000004`, line(3, 'c') + line(4, 'd'))
  expect(await read()).toBe('a\nb\nc\nd\n')
  writeFileSync(file, '')
  expect(await read({ tailLines: 1 })).toBe('d\n')
  writeFileSync(file, line(5, 'e'))
  const tails = await Promise.all([0, 1, 2, 3, 4, 5, 6].map((tailLines) => read({ tailLines })))
  expect(tails.join().replaceAll('\n', '')).toBe(',e,de,cde,bcde,abcde,abcde')
  expect(await read({ sinceMs: Date.parse(time(2)), limitBytes: 6 })).toBe('b\nc\nd\n')
  expect(await read({ follow: true, isRunning: async () => false })).toBe('a\nb\nc\nd\ne\n')
})

test('a tail does not grow by what is written while it is read', async () => {
  writeFileSync(file, line(1, 'early').repeat(10_000))
  let text = ''
  const reading = { file, follow: false, timestamps: false, tailLines: 9000, isRunning: async () => true }
  for await (const chunk of readLog(reading)) {
    if (text === '') appendFileSync(file, line(2, 'late'))
    text += Buffer.from(chunk)
  }
  expect(text.length).toBe('early\n'.length * 9000)
})

test('follows over rotation, and ends after the container', async () => {
  writeFileSync(file, line(1, 'one'))
  let running = true
  const reader = readLog({ file, follow: true, timestamps: false, isRunning: async () => running }).getReader()
  let text = ''
  const readTo = async (end: string) => {
    while (!text.endsWith(end)) text += Buffer.from((await reader.read()).value!).toString()
  }
  await readTo('one\n')
  appendFileSync(file, line(2, 'two'))
  await readTo('two\n')
  renameSync(file, `${file}.old`)
  appendFileSync(`${file}.old`, line(3, 'three'))
  writeFileSync(file, line(4, 'four'))
  await readTo('four\n')
  appendFileSync(file, line(5, 'five'))
  running = false
  await readTo('five\n')
  expect((await reader.read()).done).toBe(true)
  expect(text).toBe('one\ntwo\nthree\nfour\nfive\n')
})

test('a follower that is several rotations behind skips none, and goes on with the oldest when its own is gone', async () => {
  writeFileSync(file, line(1, 'one'))
  let running = true
  const reader = readLog({ file, follow: true, timestamps: false, isRunning: async () => running }).getReader()
  const next = async () => Buffer.from((await reader.read()).value ?? []).toString()
  expect(await next()).toBe('one\n')
  const rotate = (name: string, text: string) => {
    renameSync(file, `${file}.${name}`)
    writeFileSync(file, text)
  }
  rotate('20260101-000001', line(2, 'two'))
  rotate('20260101-000002', line(3, 'three'))
  rotate('20260101-000003', line(4, 'four'))
  expect(await next()).toBe('two\n')
  expect(await next()).toBe('three\n')
  rmSync(`${file}.20260101-000001`)
  rmSync(`${file}.20260101-000002`)
  expect(await next()).toBe('four\n')
  running = false
  expect(await next()).toBe('')
})

test('a follower of a quiet log can leave', async () => {
  writeFileSync(file, line(1, 'one'))
  const reader = readLog({ file, follow: true, timestamps: false, isRunning: async () => true }).getReader()
  await reader.read()
  void reader.read()
  await reader.cancel()
})

test('what is no line of a log', () => {
  for (const text of ['', 'a b', 'x stdout F y', `${time(1)} stdin F x`]) {
    expect(parseLogLine(Buffer.from(text))).toBeUndefined()
  }
})
