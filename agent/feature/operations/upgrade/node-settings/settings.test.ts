import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readStartSettings } from '../../../../cli/flags/cluster-settings.ts'
import { checkedOptions, settingKeys } from '../../../../cli/flags/node-settings.ts'
import { parseConfig } from '../../../../config/parse-config.ts'
import type { Settings } from '../../../../config/setting.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import { nodeFeatures } from '../../../../node/features.ts'
import { editedData } from './change.ts'
import type { Values } from './combine.ts'
import { flagRules, resolve, schemaOf } from './settings.ts'
import { changeStored } from './stored.ts'

const rules = flagRules(nodeFeatures.features.flatMap(({ flags }) => flags ?? []))
const problems = (data: Record<string, string>) =>
  schemaOf(rules)
    .inspect(data)
    .problems.map(({ key, message }) => `${key}: ${message}`)
    .join('\n')

test.each<[Record<string, string>, string]>([
  [{ all: 'max-pod=50' }, 'unknown key "max-pod"; the nearest valid key is "max-pods"'],
  [{ all: 'data-dir=/srv' }, 'data-dir cannot be set from the cluster'],
  [{ nodes: 'a kubelet-arg=root-dir=/' }, 'kubelet-arg cannot be set from the cluster'],
  [{ sites: 'shop max-pods=999' }, 'sites: shop: max-pods 999: expected a whole number'],
  [{ all: 'max-pods=1\nmax-pods=2' }, 'max-pods has 2 values'],
  [{ all: 'max-pods=x', nodes: 'a max-pods=1' }, 'all: max-pods x'],
  [{ all: 'disable-image-sharing=yes' }, 'expected true or false'],
  [{ all: 'max-pods=' }, 'max-pods: expected a value'],
  [{ all: 'max-pods: 50' }, 'line 1: expected KEY=VALUE'],
  [{ sites: 'max-pods=50' }, 'expected SITE KEY=VALUE'],
  [{ site: 'shop max-pods=50' }, 'site: unknown key; the nearest valid key is "sites"'],
  [{ all: 'image-gc-low-threshold=70', nodes: 'a image-gc-high-threshold=60' }, 'nodes: a: image-gc-high-threshold 60'],
  [{ minHealthy: '1s' }, 'from 30s to 1h'],
])('%j is refused', (data, message) => {
  expect(problems(data)).toContain(message)
})

test('a narrower scope replaces a list, and a node may depend on the values of its site', () => {
  const data = {
    all: '# Both regions\nrendezvous=a.test:1\nrendezvous=b.test:1\nmax-pods=50',
    sites: 'shop rendezvous=c.test:1\nshop cpu-manager-policy=static',
    nodes: 'till max-pods=[]\ntill cpu-manager-policy-options=full-pcpus-only',
  }
  expect(problems(data)).toBe('')
  const { values: lines } = schemaOf().inspect(data)
  expect(resolve(lines, 'office', 'pc').values).toEqual({ rendezvous: ['a.test:1', 'b.test:1'], 'max-pods': ['50'] })
  const { values, sources } = resolve(lines, 'shop', 'till')
  expect(values).toMatchObject({ rendezvous: ['c.test:1'], 'max-pods': ['[]'] })
  expect([sources.get('rendezvous'), sources.get('max-pods')]).toEqual(['site shop', 'node till'])
})

test('no remote flag is a path or is needed by skein uninstall', () => {
  const remote = rules.declarations.filter(({ isRemote }) => isRemote)
  expect(
    remote.filter(({ usage, uninstall }) => uninstall === 'uses' || /<(file|directory|path)>/.test(usage)),
  ).toEqual([])
})

test('the commands edit only their own lines', () => {
  const data = { sites: '# Small boards\nshop max-pods=20\nbar max-pods=30\n' }
  const edit = (set: string[], unset: string[] = []) => editedData(data, { site: 'shop', set, unset }, rules)
  expect(edit(['max-pods=40'])).toEqual({ sites: '# Small boards\nbar max-pods=30\nshop max-pods=40\n' })
  expect(edit([], ['max-pods'])).toEqual({ sites: '# Small boards\nbar max-pods=30\n' })
  expect(edit(['max-pods=20'])).toBe(data)
  expect(() => edit([], ['dht'])).toThrow('dht is not set for site shop')
  expect(() => edit(['max-pods=0'])).toThrow('max-pods 0: expected')
  expect(() => edit(['max-pods=1\nbar dht=none'])).toThrow('max-pods: expected a value')
})

async function startWith(applied: Values, text: string, flags: Settings = new Map()) {
  const directory = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-settings-')))
  using _ = { [Symbol.dispose]: () => rmSync(directory.root, { recursive: true }) }
  await changeStored(directory.clusterSettings, { applied })
  return await readStartSettings(parseConfig('config.yaml', { text, isGuessed: false }, settingKeys), flags, directory)
}

test("a node's flags and files win, also under the names of k3s and as an empty list", async () => {
  const applied = {
    dht: ['none'],
    encrypt: ['always'],
    'max-pods': ['50'],
    rendezvous: ['a.test:1'],
    'tls-san': ['a.test'],
  }
  const started = await startWith(applied, 'kubelet-arg: max-pods=70\nrendezvous: []', new Map([['dht', 'public']]))
  expect([started.inForce, started.skipped.size]).toEqual([{ encrypt: ['always'], 'tls-san': ['a.test'] }, 0])
  expect(['dht', 'rendezvous'].map((key) => started.own.get(key)?.source)).toEqual(['flag', 'config.yaml:2'])
  expect(started.own.get('max-pods')?.value).toBe('70')
})

test('a node starts without the stored values that no longer fit, and keeps the others', async () => {
  const applied = { encrypt: ['always'], 'image-gc-low-threshold': ['84'], 'of-a-later-release': ['1'] }
  const { inForce, skipped } = await startWith(applied, 'image-gc-high-threshold: 82')
  expect([inForce, [...skipped.keys()]]).toEqual([
    { encrypt: ['always'] },
    ['image-gc-low-threshold', 'of-a-later-release'],
  ])
})

test('overlapping ranges are refused whatever the data directory holds', () => {
  const text = 'cluster-cidr: 10.42.0.0/16,fd00:42::/56\nservice-cidr: 10.43.0.0/16,fd00:42::/112'
  const entries = parseConfig('config.yaml', { text, isGuessed: false }, settingKeys)
  expect(() => checkedOptions(entries, new Map())).toThrow('fd00:42::/56 and --service-cidr fd00:42::/112 overlap')
})
