import { expect, test } from 'bun:test'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { textLine } from './text.ts'

/** Runs a script that logs to a file in a process of its own, since logs are flushed at its end. */
function logged(script: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'skein-logging-test-'))
  const file = join(directory, 'log')
  const fd = openSync(file, 'w')
  try {
    const code = `import { openLogger } from ${JSON.stringify(join(import.meta.dir, 'logging.ts'))}\n${script}`
    const child = Bun.spawnSync([process.execPath, '-e', code], { stdout: 'inherit', stderr: fd })
    expect(child.exitCode).toBe(0)
    return readFileSync(file, 'utf8')
  } finally {
    closeSync(fd)
    rmSync(directory, { recursive: true })
  }
}

test('a JSON line has level, component, message and fields; nothing is lost at exit', () => {
  const text = logged(`
    const log = openLogger({ level: 'info', format: 'json', color: false })
    log.debug('too fine')
    log.child('mesh/raft').warn('lost the leader', { term: 7, peer: 'a' })
    for (let i = 0; i < 5000; i++) log.info('line', { i })
    process.exit(0)`)
  const lines = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(lines).toHaveLength(5001)
  const { time, ...rest } = lines[0]
  expect(rest).toEqual({ level: 'warn', component: 'mesh/raft', term: 7, peer: 'a', message: 'lost the leader' })
  expect(Math.abs(Date.parse(time) - Date.now())).toBeLessThan(60_000)
  expect(lines.at(-1).i).toBe(4999)
})

test('a command that ends at once has told its one line', () => {
  const script = `openLogger({ level: 'info', format: 'json', color: false, isBrief: true }).warn('told')\nprocess.exit(0)`
  for (let run = 0; run < 10; run++) expect(JSON.parse(logged(script)).message).toBe('told')
}, 30_000)

test("a child's child is named by both, once", () => {
  const text = logged(`
    const log = openLogger({ level: 'debug', format: 'json', color: false })
    log.child('network').child('dns').debug('asked', { name: 'a' })`)
  expect(text.match(/"component"/g)).toHaveLength(1)
  expect(JSON.parse(text)).toMatchObject({ component: 'network/dns', name: 'a', message: 'asked' })
})

test('no key stands twice in a line, whatever a field is called', () => {
  const text = logged(`
    const log = openLogger({ level: 'info', format: 'json', color: false })
    log.child('a').info('said', { message: 'inner', level: 3, time: 1, component: 'b' })`)
  for (const key of ['message', 'level', 'time', 'component']) expect(text.split(`"${key}":`)).toHaveLength(2)
  expect(JSON.parse(text)).toMatchObject({ message: 'said', component: 'a', 'field.message': 'inner' })
})

test('a text line is for people', () => {
  const json = (fields: object) =>
    JSON.stringify({ level: 'warn', time: '2026-11-21T02:50:15.858Z', component: 'api', message: 'slow', ...fields })
  expect(textLine(json({ ms: 12, path: '/api/v1', why: 'a "b" c' }), false)).toBe(
    '02:50:15.858 warn  api: slow ms=12 path=/api/v1 why="a \\"b\\" c"\n',
  )
  expect(textLine(json({}), true)).toBe('02:50:15.858 \x1b[33mwarn \x1b[0m api: slow\n')
})

test('a text line carries no control characters of its fields', () => {
  const line = textLine(JSON.stringify({ level: 'info', time: '', message: 'a\nb\x1b[2J', name: 'x\x1b[31m' }), false)
  expect(line).toBe(' info  "a\\nb\\u001b[2J" name="x\\u001b[31m"\n')
})

test('long values are shortened, and the line stays JSON', () => {
  const text = logged(`
    const long = 'x'.repeat(1_000_000)
    openLogger({ level: 'info', format: 'json', color: false, isBrief: true }).warn('refused', { name: long, more: [long] })`)
  expect(text.length).toBeLessThan(20_000)
  expect(JSON.parse(text)).toMatchObject({ message: 'refused', name: expect.stringContaining('characters omitted') })
})
