/** Objects with their own tabs that one node cannot have cheaply. The browser gets them instead of the API's response. */
import { edgeLabel } from '../../api/object/edge-node.ts'
import { siteLabel } from '../../api/object/site.ts'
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

function shop(number: number) {
  const status = { state: number === 31 ? 'cut-off' : 'up', evidence: 'a sample' }
  const name = `shop-${number}`
  const nodes = ['a', 'b'].map((letter) => ({
    name: `till-${number}${letter}`,
    site: name,
    addresses: [],
    status: number === 7 && letter === 'b' ? { ...status, state: 'dead' } : status,
  }))
  return { name, status, nodes, state: [7, 31].includes(number) ? 'critical' : 'healthy' }
}

/** Adds 49 shops with two Nodes each, and a rollback. The real Node arrives through the watch. */
export async function showFleet({ page }: Visit): Promise<void> {
  const goal = 'a/b/back/0'
  const nodes = { s1: { goal, phase: 'Trial', version: '8.0.0', message: 'checking its health' } }
  const status = { phase: 'Progressing', version: '9.0.0', goal, nodes, message: 's1 is restarting' }
  const sites = Array.from({ length: 49 }, (_, at) => shop(at + 1))
  const members = sites.flatMap((site) => site.nodes)
  const calls = { 'node-list': members, health: { state: 'critical', sites, incidents: [], unknown: [] } }
  for (const [name, result] of Object.entries(calls)) {
    const body = `${JSON.stringify({ result })}\n{"isDone":true}\n`
    await page.route(
      ({ pathname }) => pathname === `/admin/${name}`,
      (route) => route.fulfill({ body }),
    )
  }
  const lists = {
    'api/v1/nodes': members.map(({ name, site }) => ({
      metadata: { name, labels: { [siteLabel]: site } },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    })),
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
