import { expect, test } from 'bun:test'
import { userSetNames } from '../../agent/feature/operations/export/tidy.ts'
import { nameCatalogue } from '../../scripts/reference-pages/label-catalogue.ts'
import { nodeState } from '../kubectl/settings-checks.ts'
import { readSource } from './source-files.ts'
import { productFiles } from './syntax.ts'

const declared = await nodeState()
const sources = productFiles().flatMap((file) =>
  file.startsWith('agent/') && !file.includes('/benchmark/')
    ? { file, text: readSource(file).replace(/^\s*(\/\*\*|\*|\/\/).*/gm, '') }
    : [],
)

const matches = (pattern: RegExp) =>
  sources.flatMap(({ file, text }) => [...text.matchAll(pattern)].map(([, name = '']) => ({ file, name })))
const filesWith = (pattern: RegExp) => [...new Set(matches(pattern).map(({ file }) => file))].sort()

/** Names of things other than ConfigMaps and Secrets that a node stores or reads in a fixed namespace. */
const otherNames =
  /^skein-(addresses|boards|check|cluster-objects|credential-provider|digest|feature-views|forward-|guard|ingress-|witness|mirror|monitoring|page|proxy|responder|rules|sign-in|sites|stack-?|support-|connect-?|command|namespace|session|snapshots|volume-backups)$/

test("each name that begins with skein- is declared in a manifest's state, or listed in otherNames", () => {
  const names = declared.objects.map(({ name }) => name.replace(/NAME$/, ''))
  const used = matches(
    /(?<!(?:fieldManager|component|'user-agent'): )['`](?:kube-system\/)?(skein-[a-z][a-z0-9-]*)/g,
  ).filter(({ file }) => /^agent\/(feature|framework|network|control|cluster|node)\//.test(file))
  expect(used.filter(({ name }) => !names.includes(name) && !otherNames.test(name))).toEqual([])
})

test("each declaration of keys and CRDs is listed in a manifest's state", () => {
  const inSource = (pattern: RegExp) => matches(pattern).length
  expect(declared.storeKeys).toHaveLength(inSource(/kind: 'keys',\s+prefix/g))
  expect(declared.crds).toHaveLength(inSource(/kind: 'crds',/g))
})

test('only keyWriter commits to the store, only the installer writes CRDs, and only LevelGate raises a level', () => {
  expect(filesWith(/[sS]tore\s*\.commit\(/g)).toEqual(['agent/framework/state/store-keys.ts'])
  // The CRDs of a SiteStack and Traefik's CRDs belong to the user, so they cannot be declared.
  expect(
    filesWith(/\(customresourcedefinitions\)\s*\.(create|update|patch)\(|\.create\(customresourcedefinitions/g),
  ).toEqual([
    'agent/feature/applications/compose/node/routes.ts',
    'agent/feature/sites/site-deployment/crds/install.ts',
    'agent/migrations/site-arp-targets.ts',
  ])
  expect(filesWith(/consensus\s*\.requireLevel\((?!.*isDryRun: true)/g)).toEqual(['agent/cluster/level-gate.ts'])
  // These write the first entries of a new or restored log.
  expect(filesWith(/\.raiseFeatureLevel\(/g)).toEqual(['agent/cluster/encryption/first-entries.ts'])
})

test('a CRD changes only together with its revision, because upgraded clusters would keep the old schema', async () => {
  const lines = declared.crds.map(async ({ resources, load }) => {
    const { crds, revision } = await load()
    expect(crds.map(({ spec }) => spec.names.kind).sort()).toEqual(resources.map(({ kind }) => kind).sort())
    return `${resources[0]!.kind} ${revision} ${Bun.SHA256.hash(JSON.stringify(crds), 'hex').slice(0, 8)}`
  })
  expect((await Promise.all(lines)).sort()).toEqual([
    'BGPPeer 1 533f33e8',
    'HelmChart 2 0aa7fd31',
    'IPAddressPool 1 08fb58ca',
    'Site 7 e7a9cca8',
    'SiteDeployment 2 0b5018d3',
    'SiteStack 2 43940828',
    'Upgrade 2 d5b84bbd',
    'Volume 10 9d93b37b',
    'VolumeSnapshot 1 6d5cf0b0',
  ])
})

test('skein export knows every label and annotation that users set on a Namespace', () => {
  const entries = [...nameCatalogue['Labels that you set']!, ...nameCatalogue['Annotations that you set']!]
  const names = entries.flatMap(([name, place]) => (place.includes('Namespace') ? name : []))
  expect(userSetNames.Namespace).toEqual(names.sort())
})
