import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { aliasesOf } from '../../../../network/dns/aliases.ts'
import { networksAnnotation } from '../../../../network/dns/shared-networks.ts'
import { ComposeError, type Finding } from '../file/findings.ts'
import type { Project } from '../file/project.ts'
import { conditions, type Dependency, type Plan, projectLabel, type TargetNode } from '../model/plan.ts'
import { identityOf } from './context.ts'
import { checkFixedAddresses } from './fixed-addresses.ts'
import { healthOf } from './health.ts'
import { assertDistinct, objectName } from './names.ts'
import { namespaceLabelsOf } from './network-labels.ts'
import { networkPeerOf } from './network-mode.ts'
import { assertNoPortConflict } from './ports.ts'
import { convertRoutes, replacedServices } from './routes.ts'
import { convertService } from './service.ts'
import { Setting } from './setting.ts'

type Services = Map<string, Setting>

/** Converts a project into Kubernetes objects. Throws ComposeError. */
export function convert(
  project: Project,
  node: TargetNode,
  profiles?: readonly string[],
): { plan: Plan; findings: Finding[] } {
  const { findings, directory } = project
  const root = new Setting(project.document, '', findings)
  const all: Services = new Map(root.get('services').entries())
  if (root.get('apiVersion').isSet) root.get('apiVersion').fail('this is a Kubernetes manifest; use kubectl apply')
  if (all.size === 0) root.get('services').fail('there are no services; list them under the top-level key services')
  assertDistinct('services', [...all.keys()])
  const namespace = objectName(project.name)
  if (namespace.startsWith('kube-')) throw new ComposeError(namespace, 'this name is reserved; set --project-name')
  const active = activeServices(all, profiles ?? project.variable('COMPOSE_PROFILES')?.split(',') ?? [])
  const inactive = [...all.keys()].filter((key) => !active.has(key)).map(objectName)
  const replaced = replacedServices(active, project, node)
  for (const key of replaced) active.delete(key)
  const noRoutes = { objects: [], imagePorts: [] }
  const plan: Plan = { namespace, directory, claims: [], external: [], services: [], inactive, routes: noRoutes }
  const needs = new Map([...active].map(([key, service]) => [key, dependenciesOf(service, active, root, replaced)]))
  const awaited = [...needs.values()].flat().filter(({ condition }) => condition === 'service_completed_successfully')
  const links = [...active.values()].flatMap((service) => service.get('links').texts()).map((link) => link.split(':'))
  for (const key of startOrder(needs)) {
    const context = { project, node, root, plan, name: objectName(key), service: active.get(key)! }
    const dnsNames = [key, ...links.filter(([target]) => target === key).flat()]
    const converted = convertService(
      context,
      dnsNames,
      awaited.some(({ service }) => service === key),
      [...active.values()],
    )
    const dependencies = needs.get(key)!.map((need) => ({ ...need, service: objectName(need.service) }))
    plan.services.push({ ...converted, dependencies })
  }
  const routes = convertRoutes(project, node, root, { starting: [...active.keys()], replaced })
  checkFixedAddresses(active, root, plan, project)
  for (const key of ['name', 'version']) root.get(key).skip()
  reportUnread(root)
  checkConflicts(plan, root, project)
  const withoutEmptyLists = JSON.stringify(plan, (key, value) =>
    optionalLists.has(key) && Array.isArray(value) && value.length === 0 ? undefined : value,
  )
  return { plan: { ...JSON.parse(withoutEmptyLists), routes }, findings: findings.list() }
}

const optionalLists = new Set(['env', 'ports', 'volumes', 'volumeMounts', 'hostAliases', 'add', 'drop', 'sysctls'])

function reportUnread(root: Setting): void {
  const sections = ['volumes', 'networks', 'secrets', 'configs'].map((key) => root.get(key))
  const unread = root.unread()
  const definitions = sections.flatMap((section) => section.entries().map(([, definition]) => definition))
  for (const [setting, message] of unread) {
    if (definitions.includes(setting)) setting.note('not created, because no active service uses it')
    // It may be a misspelt restriction, such as `read_onyl`.
    else setting.unsupported(`${message} (if you allow it, the default applies, even if that is less restricted)`)
  }
}

function checkConflicts({ services }: Plan, root: Setting, { findings }: Project): void {
  for (const section of ['volumes', 'networks'])
    assertDistinct(
      section,
      root
        .get(section)
        .entries()
        .map(([key, definition]) => identityOf(definition, key).name),
    )
  assertNoPortConflict(
    services
      .filter(({ replicas }) => replicas > 0)
      .flatMap(({ name, workload }) =>
        workload.spec!.template.spec!.containers[0]!.ports!.map((port) => ({ ...port, service: name })),
      ),
  )
  const names = services.flatMap(({ name, objects }) => [name, ...objects.flatMap(aliasesOf)])
  for (const [name, uses] of Map.groupBy(names, String))
    if (uses.length > 1)
      findings.add('unsupported', 'services', `several services have the DNS name ${name}, which resolves to only one`)
}

function activeServices(all: Services, profiles: readonly string[]): Services {
  const enabled = profiles.map((name) => name.trim())
  const active = [...all].filter(([, service]) => {
    const own = service.get('profiles').texts()
    if (own.length === 0 || enabled.includes('*') || own.some((name) => enabled.includes(name))) return true
    return service.note(`skipped without --profile ${own[0]}`)
  })
  if (active.length === 0) throw new ComposeError('services', 'no service is in an active profile; set --profile')
  return new Map(active)
}

function dependenciesOf(dependent: Setting, active: Services, root: Setting, replaced: string[]): Dependency[] {
  const networkPeer = networkPeerOf(dependent, root)
  const declared = dependent.get('depends_on')
  const linked = dependent
    .get('links')
    .texts()
    .map((link) => link.split(':')[0]!)
    .concat(networkPeer ?? [])
  return [...new Set([...declared.entries().map(([key]) => key), ...linked])].flatMap((service) => {
    const entry = declared.get(service)
    const sharesNetwork = service === networkPeer
    if (replaced.includes(service)) {
      if (sharesNetwork)
        dependent.get('network_mode').fail(`${service} is not started; remove this key, or add --no-routes`)
      entry.skip()
      return []
    }
    const isRequired = (entry.get('required').flag() ?? true) || sharesNetwork
    const target = active.get(service)
    if (!target && isRequired)
      (sharesNetwork ? dependent.get('network_mode') : entry).fail(
        root.get('services').get(service).isSet
          ? 'this service is in an inactive profile; set --profile'
          : 'there is no such service',
      )
    if (!target) return entry.note('this optional service is not started') ?? []
    const condition = entry.get('condition').choice(conditions) ?? 'service_started'
    const { own, imageHealth } = healthOf(target)
    if (condition === 'service_healthy' && !own && !imageHealth)
      entry.get('condition').unsupported(`the health check of ${service} is disabled, so only its start is awaited`)
    return [{ service, condition, isRequired, restarts: entry.get('restart').flag() || sharesNetwork }]
  })
}

function startOrder(needs: Map<string, Dependency[]>): Set<string> {
  const order = new Set<string>()
  const visit = (key: string, path: string[]): void => {
    if (order.has(key)) return
    if (path.includes(key)) throw new ComposeError('depends_on', `there is a cycle: ${[...path, key].join(' -> ')}`)
    for (const { service } of needs.get(key)!) visit(service, [...path, key])
    order.add(key)
  }
  for (const key of [...needs.keys()].sort((a, b) => needs.get(a)!.length - needs.get(b)!.length)) visit(key, [])
  return order
}

/** The objects that `--print` shows. */
export function manifestsOf({ namespace, claims, services, networkMembers, routes }: Plan): KubernetesObject[] {
  const annotations = networkMembers && { [networksAnnotation]: JSON.stringify(networkMembers) }
  return [
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: {
        name: namespace,
        labels: { [projectLabel]: namespace, ...namespaceLabelsOf(networkMembers ?? []) },
        annotations,
      },
    },
    ...claims,
    ...services.flatMap(({ objects, workload }) => [...objects, workload]),
    ...routes.objects,
  ]
}
