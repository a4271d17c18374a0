/** Objects with their own tabs that one node cannot have cheaply. The browser gets them instead of the API's response. */
import { edgeLabel } from '../../api/object/edge-node.ts'
import { siteLabel, verdictAnnotation } from '../../api/object/site.ts'
import type { Visit } from './visit.ts'

const samples = [
  {
    group: '',
    kind: 'Node',
    metadata: { name: 'kiosk', labels: { [edgeLabel]: 'true' } },
    tab: 'edge',
    shows: 'no vote',
  },
  {
    group: '',
    kind: 'Node',
    metadata: { name: 'dual' },
    spec: { podCIDRs: ['10.42.0.0/24', 'fd10:42::/64'] },
    tab: 'ipv6',
    shows: 'fd10:42::/64',
  },
  {
    group: 'skein.local',
    kind: 'Upgrade',
    metadata: { name: 'cluster' },
    status: { phase: 'Progressing', version: '9.0.0', message: 'waiting' },
    tab: 'upgrade',
    shows: 'has not reported yet',
  },
  {
    group: 'skein.local',
    kind: 'SiteDeployment',
    metadata: { name: 'till' },
    status: { sites: [{ site: 'lyon', phase: 'Ready', updated: true }] },
    tab: 'site-deployment',
    shows: 'lyon',
  },
].map((sample) => ({ ...sample, resource: `${sample.kind.toLowerCase()}s` }))

/** Returns the names of the tabs. Afterwards the visit knows only the core kinds and those of the samples. */
export async function openSampleTabs(visit: Visit): Promise<string[]> {
  const items = samples.map(({ group, kind, resource }) => ({
    metadata: { name: group },
    versions: [{ version: 'v1', resources: [{ resource, responseKind: { kind }, scope: 'Cluster', verbs: ['list'] }] }],
  }))
  await visit.page.route('**/kubernetes/apis', (route) => route.fulfill({ json: { items } }))
  await visit.page.reload()
  for (const { group, resource, tab, shows, ...object } of samples) {
    const { name } = object.metadata
    await visit.page.route(
      ({ pathname, searchParams }) =>
        pathname.endsWith(`/${resource}`) && searchParams.get('fieldSelector') === `metadata.name=${name}`,
      (route) => route.fulfill({ json: { metadata: {}, items: [object] } }),
    )
    await visit.go(`object/${group ? `${resource}.${group}` : resource}/-/${name}/${tab}`)
    await visit.sees(shows, 'main')
  }
  return samples.map(({ tab }) => tab)
}

function shopNode(shop: number, letter: string): object {
  const verdict = shop === 31 ? 'cut-off' : shop === 7 && letter === 'b' ? 'dead' : undefined
  const [labels, annotations] = [{ [siteLabel]: `shop-${shop}` }, { [verdictAnnotation]: verdict }]
  const conditions = [{ type: 'Ready', status: verdict ? 'Unknown' : 'True' }]
  return { metadata: { name: `till-${shop}${letter}`, labels, annotations }, status: { conditions } }
}

/** Adds 49 shops with two Nodes each, and a rollback. The real Node arrives through the watch. */
export async function showFleet({ page }: Visit): Promise<void> {
  const goal = 'a/b/back/0'
  const nodes = { s1: { goal, phase: 'Trial', version: '8.0.0', message: 'checking its health' } }
  const status = { phase: 'Progressing', version: '9.0.0', goal, nodes, message: 's1 is restarting' }
  const lists = {
    'api/v1/nodes': Array.from({ length: 49 }, (_, at) => [shopNode(at + 1, 'a'), shopNode(at + 1, 'b')]).flat(),
    'apis/skein.local/v1/upgrades': [{ metadata: { name: 'cluster' }, status }],
  }
  for (const [path, items] of Object.entries(lists)) {
    await page.route(
      ({ pathname }) => pathname === `/kubernetes/${path}`,
      (route) => route.fulfill({ json: { metadata: { resourceVersion: '0' }, items } }),
    )
  }
  await page.reload()
  await page.getByText('site-s1', { exact: true }).first().waitFor()
}
