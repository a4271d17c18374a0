/** Connects the translation of Traefik's labels to the rest of the conversion. No label makes a project fail. */
import { ComposeError, Findings } from '../file/findings.ts'
import type { Project } from '../file/project.ts'
import { listOf, Mapping, mappingOf, type Tree } from '../file/tree.ts'
import type { Routes, TargetNode } from '../model/plan.ts'
import { type Traefik, traefikOf, unknownTraefik } from '../traefik/entry-points.ts'
import { routesByHost } from '../traefik/hosts.ts'
import { type Container, isTraefikLabel, Obstacle, readLabels } from '../traefik/labels.ts'
import { routesOf } from '../traefik/routers.ts'
import { mountsDockerSocket, runsTraefik, staticOptionsOf } from '../traefik/static-options.ts'
import { objectName } from './names.ts'
import { ownerOf } from './network-mode.ts'
import { portsOf } from './ports.ts'
import { routeObjects } from './route-objects.ts'
import { Setting } from './setting.ts'

const treeOf = ({ tree, place }: Setting): Mapping => mappingOf(tree, place)

function labelsIn(parent: Tree | undefined): [string, string][] {
  const labels = parent instanceof Mapping && parent.get('labels')
  const entries = labels instanceof Mapping ? [...labels] : []
  return entries.flatMap(([key, value]) =>
    isTraefikLabel(key) ? [[key, value === null ? '' : String(value).trim()]] : [],
  )
}

/** Reports nothing, because the service may not start. */
const publishedPorts = ({ tree, place }: Setting) => portsOf(new Setting(tree, place, new Findings()), false)

/** The keys of the Traefik services that read Docker's labels. The ingress proxy takes their place. */
export function replacedServices(active: Map<string, Setting>, { host }: Project, node: TargetNode): string[] {
  if (!node.ingress.isEnabled) return []
  const replaced = [...active].filter(([, service]) => {
    const tree = treeOf(service)
    if (!runsTraefik(tree)) return false
    const keys = [...(staticOptionsOf(tree, host)?.keys() ?? ['docker'])]
    return mountsDockerSocket(tree) || keys.some((key) => /^(?:providers\.)?(?:docker|swarm)\b/.test(key))
  })
  if (replaced.length === active.size)
    throw new ComposeError(
      'services',
      "Skein's ingress proxy replaces Traefik, so this project is not needed; run skein up in the projects that have its labels, or add --no-routes to run Traefik without Docker",
    )
  for (const [, service] of replaced)
    service.note(
      "not started, because Skein's ingress proxy serves the labels; routes and TLS options from Traefik's files do not apply, and --no-routes keeps Traefik",
    )
  return replaced.map(([key]) => key)
}

function traefikIn([service, ...others]: Setting[], { host }: Project): Traefik {
  if (!service) return unknownTraefik
  const options = others.length === 0 && staticOptionsOf(treeOf(service), host)
  if (options)
    return traefikOf(options, treeOf(service).get('network_mode') === 'host' ? undefined : publishedPorts(service))
  const problem =
    others.length > 0 ? 'the project has several Traefiks' : "Traefik's static configuration cannot be read"
  return {
    ...unknownTraefik,
    obstacle: `${problem}; move the middlewares of its entry points to the routers, and remove ${service.place}`,
  }
}

function containerOf(key: string, service: Setting, traefik: Traefik, isTraefik: boolean): Container {
  const tree = treeOf(service)
  const ofDeploy = labelsIn(tree.get('deploy'))
  const labels = readLabels(key, [...labelsIn(tree), ...ofDeploy])
  if (tree.has('label_file') && labels.routers.size > 0)
    labels.obstacle = 'label_file may hold access rules; move its labels into the Compose file'
  if (ofDeploy.length > 0 && !traefik.readsDeployLabels)
    labels.obstacle = "this project's Traefik does not read deploy.labels; move them to labels"
  const names = [key, tree.get('container_name'), tree.get('hostname')].flatMap((name) =>
    typeof name === 'string' ? name.toLowerCase() : [],
  )
  return { key, names, labels, isTraefik, place: `${service.place}.${ofDeploy.length > 0 ? 'deploy.' : ''}labels` }
}

/** `starting` and `replaced` are keys of services. */
export function convertRoutes(
  project: Project,
  node: TargetNode,
  root: Setting,
  { starting, replaced }: { starting: string[]; replaced: string[] },
): Routes {
  const { ingress } = node
  const all = new Map(root.get('services').entries())
  const traefik = traefikIn(
    replaced.map((key) => all.get(key)!),
    project,
  )
  // A service of an inactive profile keeps its routes for as long as it runs.
  const containers = [...all]
    .filter(([key]) => [...starting, ...replaced].includes(key) || ingress.services.includes(objectName(key)))
    .map(([key, service]) => containerOf(key, service, traefik, replaced.includes(key)))
  const report = ({ place }: Container, message: string) => project.findings.add('note', place, message)
  const routed = containers.filter(({ labels }) => labels.routers.size > 0)
  if (!ingress.isEnabled) {
    const remedy = 'add --routes to serve them on ports 80 and 443 of all nodes'
    for (const container of routed) report(container, `Traefik's labels create no routes in this project; ${remedy}`)
    return { isEnabled: ingress.isEnabled, objects: [], imagePorts: [] }
  }
  const ownerKey = (key: string) => (starting.includes(key) && ownerOf(all.get(key)!, root)?.key) || key
  const assertReachable = (key: string) => {
    const mode = treeOf(all.get(ownerKey(key))!).get('network_mode') || 'bridge'
    if (mode !== 'bridge' && mode !== 'default')
      throw new Obstacle(`${key} is not on the pod network; remove its network_mode`)
  }
  const routes = routesByHost(routesOf(containers, { traefik, assertReachable, report }))
  if (routes.length > 0 && replaced.length === 0)
    project.findings.add(
      'note',
      'routes',
      "only the labels apply; if Traefik's entry points had middlewares, a private address or TLS options, add that protection to the routers, or use --no-routes",
    )
  const podOf = (key: string) => {
    const tree = treeOf(all.get(key)!)
    const targets = [...listOf(tree.get('expose')), ...listOf(tree.get('ports'))].map((item) =>
      item instanceof Mapping ? `${item.get('target')}/${item.get('protocol') ?? 'tcp'}` : String(item),
    )
    const ports = targets.flatMap((text) => Number(/(?:^|:)(\d{1,5})(?:-\d+)?(?:\/tcp)?$/.exec(text)?.[1]) || [])
    return { name: objectName(ownerKey(key)), ports: ports.filter((port) => port <= 65535) }
  }
  return {
    isEnabled: true,
    ...routeObjects(routes, { namespace: objectName(project.name), nodeCidr: ingress.nodeCidr, podOf }),
  }
}
