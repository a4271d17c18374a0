/** What the topologies with a bound namespace add to the applications. */
import { until } from '../../lab/until.ts'
import { advance } from '../repair/tasks.ts'
import type { BoundSite } from '../world/bound-site.ts'
import { marker } from '../world/site.ts'
import type { World } from '../world/world.ts'
import { Ledger } from './ledger.ts'
import { ledgerObjects } from './manifests.ts'

/** "Protect a new application" and "Choose the third vote" in docs/tasks/protect.md. */
export async function bindNamespace(world: World, bound: BoundSite): Promise<void> {
  const [{ name, number }, { arbiter, voters }] = [bound.site, bound.binding]
  if (arbiter === 'witness') bound.startWitness()
  const thirdVote = {
    cluster: [],
    router: [`kubectl patch site ${name} --type=merge -p {"spec":{"tieBreaker":"router"}}`],
    witness: [`skein witness set 192.168.${number}.1 --site ${name}`],
  }
  const lines = [
    ...(voters ? [`skein node voters ${voters}`] : []),
    'kubectl create namespace shop',
    `kubectl label namespace shop skein.local/site=${name}`,
    ...thirdVote[arbiter],
  ]
  world.tasks.set(
    'bind the namespace',
    lines.map((line) => () => world.admin.succeeds(line)),
  )
  await until('the namespace is bound', () => world.sleep(1000).then(() => advance(world)), 400_000)
}

/** A SiteStack with a ledger in a Deployment. Changing the value VERSION replaces its pod. */
export function siteStack({ ledgers, tasks, admin, outside }: World, { site, servers }: BoundSite): object {
  const [claim, statefulSet, ...others] = ledgerObjects('ledger', 'file', undefined, servers[0]!)
  const { spec } = statefulSet as { spec: { template: { metadata: { annotations: Record<string, string> } } } }
  spec.template.metadata.annotations.version = '$(VERSION)'
  const deployment = { ...statefulSet, kind: 'Deployment', spec: { ...spec, strategy: { type: 'Recreate' } } }
  ledgers.push(new Ledger('ledger', `stack-${site.name}/ledger`, 'helm', true))
  const secret = `marker --from-file=MARKER=${outside.write('marker', marker)}`
  tasks.set('install the stack', [
    () => admin.succeeds(`kubectl -n skein-stack-stack create secret generic ${secret}`),
    () => admin.succeeds(`kubectl label site ${site.name} kind=shop`),
  ])
  return {
    apiVersion: 'skein.local/v1',
    kind: 'SiteStack',
    metadata: { name: 'stack' },
    spec: {
      siteSelector: { matchLabels: { kind: 'shop' } },
      values: { VERSION: 'v0' },
      secrets: [{ name: 'marker', from: 'marker' }],
      manifests: [claim, deployment, ...others].map((object) => JSON.stringify(object)).join('\n---\n'),
    },
  }
}
