import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { unitSettings } from '../../cli/flags/node-settings.ts'
import { installedUnit } from './installed-unit.ts'
import { ownUnit, packagedUnit } from './unit.ts'

let root: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-installed-'))
})

afterEach(() => rmSync(root, { recursive: true, force: true }))

function put(path: string, ...lines: string[]): void {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), ['[Service]', ...lines, ''].join('\n'))
}

function found() {
  const unit = unitSettings(installedUnit(root))!
  return { ...unit, settings: Object.fromEntries(unit.settings) }
}

test("the package's unit counts until there is another, and the last drop-in with a command over both", () => {
  put(packagedUnit, 'ExecStart=/usr/bin/skein start')
  expect(found()).toMatchObject({ isInUse: false, problem: undefined })
  put(ownUnit, 'ExecStart=/usr/bin/skein start --data-dir data --listen 0.0.0.0:1 0.0.0.0:2 --replace')
  expect(found().settings).toEqual({ 'data-dir': '/data', listen: ['0.0.0.0:1', '0.0.0.0:2'], replace: true })
  put(`${packagedUnit}.d/20-b.conf`, 'ExecStart=', 'ExecStart=/usr/bin/skein start --name hidden')
  put(`${ownUnit}.d/20-b.conf`, 'Environment=A=b')
  put(`${ownUnit}.d/10-a.conf`, 'ExecStart=', 'ExecStart=/usr/bin/skein start --name a')
  expect(found()).toMatchObject({ isDropIn: true, file: join(root, `${ownUnit}.d/10-a.conf`), settings: { name: 'a' } })
})

test('a command that was edited by hand is read as systemd reads it', () => {
  put(
    ownUnit,
    'ExecStart = -/usr/bin/nice /usr/bin/skein --log-level debug start \\',
    '# --name old \\',
    "  --data-dir '/srv/my data' \\",
    '\t--name=shop',
  )
  expect(found().settings).toEqual({ 'log-level': 'debug', 'data-dir': '/srv/my data', name: 'shop' })
})

test.each([
  ['/usr/bin/skein start $OPTIONS', 'variables'],
  ['/usr/bin/skein start --name %H', 'variables'],
  ['/usr/local/bin/run-node.sh', 'not a plain skein start'],
  ['/usr/bin/skein start --newer=1', 'does not know --newer'],
  ['/usr/bin/skein start --name', 'argument missing'],
])('the flags of %s cannot be taken over', (command, problem) => {
  put(ownUnit, `ExecStart=${command}`)
  expect(found().problem).toContain(problem)
})
