/** The Ingresses of a project, and the Middlewares, Secrets, Services and NetworkPolicies that they need. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { closedByCompose, noBackend, ownClassName } from '../../../network/ingress/index.ts'
import { projectLabel, type Routes, routeLabel, serviceLabel } from '../model/plan.ts'
import type { Backend } from '../traefik/backends.ts'
import type { HostRoute } from '../traefik/hosts.ts'
import type { Step } from '../traefik/middlewares.ts'
import { objectName, shortHash } from './names.ts'

export interface RouteContext {
  namespace: string
  /** The ingress proxies of other nodes connect from this range. */
  nodeCidr: string
  /** The service whose pod has a container's network, and the TCP ports that the file gives the container. */
  podOf(key: string): { name: string; ports: number[] }
}

const prefix = 'traefik.ingress.kubernetes.io/'
/** Shown by `--print` for a container whose port only the image knows. */
const assumedPort = 80

const distinctName = (name: string): string =>
  objectName(name) === name ? name : `${objectName(name)}-${shortHash(name)}`

export function routeObjects(
  routes: HostRoute[],
  { namespace, nodeCidr, podOf }: RouteContext,
): Omit<Routes, 'isEnabled'> {
  const objects = new Map<string, KubernetesObject>()
  const imagePorts = new Map<string, Routes['imagePorts'][number]>()
  const add = (apiVersion: string, kind: string, name: string, content: object, annotations?: object): string => {
    const metadata = { name, namespace, labels: { [projectLabel]: namespace, [routeLabel]: 'true' }, annotations }
    // The copy shares no values, which YAML would print as aliases.
    objects.set(`${kind}/${name}`, JSON.parse(JSON.stringify({ apiVersion, kind, metadata, ...content })))
    return name
  }

  // No Compose service has two hyphens in a row in its name.
  function addBackend(backend: Backend | undefined): { name: string; port: { number: number } } {
    const port = { number: backend?.port ?? assumedPort }
    if (!backend)
      return {
        name: add('v1', 'Service', noBackend, { spec: { clusterIP: 'None', ports: [{ port: port.number }] } }),
        port,
      }
    const pod = podOf(backend.container)
    const name = `${pod.name}--${shortHash(JSON.stringify(backend))}`
    const targetPort = backend.port ?? (pod.ports.length > 0 ? Math.min(...pod.ports) : assumedPort)
    if (!backend.port) imagePorts.set(name, { name, service: objectName(backend.container), ports: pod.ports })
    const selector = { [serviceLabel]: pod.name }
    const options = Object.entries(backend.annotations).map(([key, value]) => [`${prefix}service.${key}`, value])
    const ports = [{ port: port.number, targetPort, appProtocol: backend.scheme }]
    add(
      'v1',
      'Service',
      name,
      { spec: { clusterIP: 'None', selector, ports } },
      options.length > 0 ? Object.fromEntries(options) : undefined,
    )
    const ingress = [{ from: [{ ipBlock: { cidr: nodeCidr } }], ports: [{ port: targetPort, protocol: 'TCP' }] }]
    add('networking.k8s.io/v1', 'NetworkPolicy', name, {
      spec: { podSelector: { matchLabels: selector }, policyTypes: ['Ingress'], ingress },
    })
    return { name, port }
  }

  function addStep({ name: written, type, values, users, authService }: Step): string {
    if (!type) return written
    const name = distinctName(written)
    const options = { ...values }
    if (users)
      options.secret = add('v1', 'Secret', `${name}.users`, { data: { users: Buffer.from(users).toString('base64') } })
    if (authService)
      options.address = `${authService.scheme}://${addBackend(authService).name}.${namespace}.svc:${authService.port}${values.address}`
    return `${namespace}-${add('traefik.io/v1alpha1', 'Middleware', name, { spec: { [type]: options } })}@kubernetescrd`
  }

  const certified = new Set<string>()
  for (const { router, container, host, scheme, matches, priority, closed, steps, backend, certResolver } of routes) {
    const middlewares = closed ? closedByCompose : steps.map(addStep).join()
    // A host can have only one certificate.
    const issuer = scheme === 'https' && !certified.has(host) && certResolver
    if (issuer) certified.add(host)
    const annotations = {
      [`${prefix}router.entrypoints`]: scheme === 'http' ? 'web' : 'websecure',
      [`${prefix}router.priority`]: String(priority),
      ...(middlewares && { [`${prefix}router.middlewares`]: middlewares }),
      ...(issuer && { [`${prefix}router.tls.certresolver`]: issuer }),
    }
    const service = addBackend(backend)
    const paths = [...new Map(matches.map((match) => [`${match.isExact} ${match.path}`, match])).values()].map(
      ({ path, isExact }) => ({ path, pathType: isExact ? 'Exact' : 'ImplementationSpecific', backend: { service } }),
    )
    // Several services can have a closed router of one name.
    const name = `${distinctName(router)}.${closed ? `closed-${shortHash(container.key)}.` : ''}${scheme}.${host}`
    add(
      'networking.k8s.io/v1',
      'Ingress',
      name,
      { spec: { ingressClassName: ownClassName, rules: [{ host, http: { paths } }] } },
      annotations,
    )
  }
  const { ingresses = [], others = [] } = Object.groupBy(objects.values(), ({ kind }) =>
    kind === 'Ingress' ? 'ingresses' : 'others',
  )
  const priorityOf = ({ metadata }: KubernetesObject) => Number(metadata!.annotations![`${prefix}router.priority`])
  return {
    objects: [...others, ...ingresses.sort((a, b) => priorityOf(b) - priorityOf(a))],
    imagePorts: [...imagePorts.values()],
  }
}
