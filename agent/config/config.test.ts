import { afterEach, beforeEach, describe, expect, test } from 'bun:test'
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkedOptions, settingKeys } from '../cli/flags/node-settings.ts'
import { mergeEntries, readConfig } from './config-files.ts'
import { appendedTo, changeText, droppedValues, planChange } from './plan-change.ts'
import { prepareConfig } from './save-config.ts'
import type { SettingValue } from './setting.ts'

let root: string
let file: string

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-config-'))
  file = join(root, 'config.yaml')
  mkdirSync(`${file}.d`)
})

afterEach(() => rmSync(root, { recursive: true, force: true }))

const entries = () => readConfig(file, settingKeys, false)
const settings = () => Object.fromEntries(mergeEntries(entries()))
const dropIn = (name: string, text: string) => writeFileSync(join(`${file}.d`, name), text)
const token = `skein1.${'Ab0_'.repeat(30)}`

describe('reading', () => {
  const text = '# Café\nname: 010\nlisten:\n  - 0.0.0.0:6443\ndevice: scale=0403:6001\nreplace: true\n'
  const utf16 = (each: string) => Buffer.from(each, 'utf16le')

  test.each<[string, string | Buffer]>([
    ['UTF-8', text],
    ['CRLF', text.replaceAll('\n', '\r\n')],
    ['CR', text.replaceAll('\n', '\r')],
    ['a BOM', `\uFEFF${text}`],
    ['UTF-16', utf16(`\uFEFF${text.replaceAll('\n', '\r\n')}`)],
    ['UTF-16 without a BOM', utf16(text)],
    ['big-endian UTF-16', utf16(`\uFEFF${text}`).swap16()],
    ['Windows-1252', Buffer.from(text, 'latin1')],
    ['a document marker, and a tab after the colon', `---\n${text.replace('name: ', 'name:\t')}`],
    ['JSON', '{"name": "010", "listen": ["0.0.0.0:6443"], "device": "scale=0403:6001", "replace": true}'],
  ])('a file with %s', (_, content) => {
    writeFileSync(file, content)
    expect(settings()).toEqual({ name: '010', listen: ['0.0.0.0:6443'], device: ['scale=0403:6001'], replace: true })
  })

  test.each(['', '\uFEFF', '# nothing\n', '---\n', '{}\n'])('%j sets nothing', (content) => {
    writeFileSync(file, content)
    expect(settings()).toEqual({})
  })

  test('drop-ins count in alphabetical order, and key+ adds to a list', () => {
    writeFileSync(file, 'name: a\nadvertise: [one]\nrendezvous: r:1\nsnapshots: /backup\n')
    dropIn('20-b.yml', 'name: c\nadvertise+: [three]\nsnapshots: []\n')
    dropIn('10-a.yaml', 'name: b\nadvertise+: two\nrendezvous: [r:2]\n')
    dropIn('30-old.yaml.bak', 'name: d\n')
    expect(settings()).toEqual({ name: 'c', advertise: ['one', 'two', 'three'], rendezvous: ['r:2'] })
  })

  test('flags override the file', () => {
    writeFileSync(file, 'name: Not Valid\nlisten: [0.0.0.0:1, 0.0.0.0:2]\nhistory-maxage: 2\n')
    const flags = new Map<string, SettingValue>(Object.entries({ name: 'b', listen: ['127.0.0.1:3'] }))
    expect(checkedOptions(entries(), flags)).toMatchObject({
      assignment: { nodeName: 'b' },
      listen: [{ host: '127.0.0.1', port: 3 }],
      retention: { durableMs: 2 * 86_400_000 },
    })
  })

  test.each([
    ['name: a\ndata-dri: /x\n', ':2: unknown key "data-dri"; the nearest valid key is "data-dir"'],
    ['dataDir: /x\n', ':1: unknown key "dataDir"; the nearest valid key is "data-dir"'],
    ['the-name: a\n', 'the nearest valid key is "name"'],
    ['--listen: a:1\n', 'the nearest valid key is "listen"'],
    ['name: a\n\nname: b\n', ':3: name is already set on line 1'],
    ['listen:\n\t- 0.0.0.0:1\n', ':2: the line is indented with a tab'],
    ['listen:\n  - 0.0.0.0:6443\n  - 6443\n', ':3: listen 6443: expected ADDRESS:PORT'],
    ['name: a\nsnapshots: s3://bucket/x\n', ':2: snapshots: SFTP and S3 need --snapshots-credentials'],
    ['name: a\nswap-behavior: some\n', ':2: swap-behavior some: expected NoSwap or LimitedSwap'],
    ['log-level: loud\n', ':1: log-level loud: expected'],
    ['name: [a]\n', ':1: name takes one value, not a list'],
    ['name+: a\n', ':1: name takes one value'],
    ['data-dir:\n', ':1: data-dir has no value'],
    ['data-dir: data\n', ':1: data-dir data: expected a path that begins with /'],
    ['replace: maybe\n', ':1: replace maybe: expected true or false'],
    ['name=a\n', ':1: expected a line such as'],
    ['dht: none\nname:a\n', ':2: expected a line such as'],
    ['snapshots:\n  /a\n  /b\n', ':1: the value of snapshots continues on the next line'],
    ['allow-publish: *.example.com\n', ':1: a value that begins with * needs quotes'],
    ['listen: [::1]:6443\n', ':1: an IPv6 address in brackets needs quotes'],
    ['data-dir: /srv/skein\u00a0\n', ':1: the value of data-dir contains U+00A0'],
    ['name: a\n---\nname: b\n', ':2: a second YAML document'],
    ['\0\0\0\0', ' contains zero bytes'],
  ])('%j is refused', (content, reason) => {
    writeFileSync(file, content)
    expect(() => checkedOptions(entries(), new Map())).toThrow(reason.startsWith('the') ? reason : file + reason)
  })

  test.each([`join: ${token}`, `token: ${token}`, token, `name: "${token}`, 'token: Ab0_Ab0_', 'join: Ab0_Ab0_'])(
    'a token is refused and not repeated (%#)',
    (line) => {
      writeFileSync(file, `dht: none\n${line}\n`)
      const options = () => checkedOptions(entries(), new Map())
      expect(options).toThrow(/config\.yaml:2: .*a join token does not belong in this file/)
      expect(options).not.toThrow(/Ab0_/)
    },
  )

  test('a file that was named, or is misnamed, is not taken for an empty one', () => {
    expect(() => readConfig(file, settingKeys, true)).toThrow('no such configuration file')
    writeFileSync(join(root, 'config.yml'), 'name: a\n')
    expect(entries).toThrow(`rename it to ${file}`)
  })
})

describe('changing', () => {
  async function change(edits: Record<string, SettingValue | undefined>, unit: Record<string, SettingValue> = {}) {
    const before = new Map([...mergeEntries(entries()), ...Object.entries(unit)])
    const plan = planChange({ file, entries: entries(), before, edits: new Map(Object.entries({ ...unit, ...edits })) })
    await prepareConfig(file, plan.edits, settingKeys)()
    return plan.changes.map(changeText)
  }

  test('other keys, comments, line ends, mode and link stay; a second run changes nothing', async () => {
    const target = join(root, 'target')
    const lines = ['# Shop 12', 'dht: none', 'name: a # by the till', 'snapshots:', '  - /usb # blue stick', '']
    writeFileSync(target, `\uFEFF${lines.join('\r\n')}`)
    chmodSync(target, 0o640)
    symlinkSync(target, file)
    const edits = { name: 'b', dht: undefined, snapshots: ['/usb', '/nas'], 'allow-publish': ['*.example.com'] }
    expect(await change(edits, { 'data-dir': '/srv/a: #b' })).toEqual([
      '- dht: none',
      '~ name: a -> b',
      '~ snapshots: [/usb] -> [/usb, /nas]',
      '= data-dir: /srv/a: #b (taken over from the systemd unit)',
      '+ allow-publish: [*.example.com]',
    ])
    expect(readFileSync(file, 'utf8').split('\r\n')).toEqual([
      '# Shop 12',
      'name: b # by the till',
      'snapshots:',
      '  - /usb # blue stick',
      '  - /nas',
      'data-dir: "/srv/a: #b"',
      'allow-publish:',
      '  - "*.example.com"',
      '',
    ])
    expect([lstatSync(file).isSymbolicLink(), statSync(file).mode & 0o777]).toEqual([true, 0o640])
    expect(await change(edits)).toEqual([])
  })

  test.each(['# mine\n', '---\n# mine\n', '# mine\n{}\n'])('%j can be filled and emptied again', async (content) => {
    writeFileSync(file, content)
    await change({ name: 'a', replace: true })
    expect(settings()).toEqual({ name: 'a', replace: true })
    await change({ name: undefined, replace: undefined })
    writeFileSync(file, 'dht: none\n', { flag: 'a' })
    expect(settings()).toEqual({ dht: 'none' })
    expect(readFileSync(file, 'utf8')).toContain('# mine')
  })

  test('a change that a drop-in would override is refused', async () => {
    dropIn('site.yaml', 'dht: none\nname: a\n')
    await expect(change({ name: 'b' })).rejects.toThrow('site.yaml:2: name is set here')
    await expect(change({ name: undefined })).rejects.toThrow('cannot be removed')
    expect(await change({ name: 'a' })).toEqual([])
  })

  test('a token is not written under any key', async () => {
    await expect(change({ 'cluster-name': token })).rejects.toThrow('a join token does not belong')
  })
})

test('--append keeps the values of a list, and a replacement names those that it drops', () => {
  const settings = (values: Record<string, SettingValue>) => new Map(Object.entries(values))
  const existing = settings({ 'tls-san': ['a', 'b'], dht: 'none', snapshots: ['/usb'] })
  expect(appendedTo(existing, settings({ 'tls-san': ['b', 'c'], dht: 'public', device: ['scale'] }))).toEqual(
    settings({ 'tls-san': ['a', 'b', 'c'], dht: 'public', device: ['scale'] }),
  )
  expect(droppedValues({ key: 'tls-san', from: ['a', 'b'], to: ['b', 'c'] })).toEqual(['a'])
  expect(droppedValues({ key: 'tls-san', from: ['a'] })).toEqual([])
})
