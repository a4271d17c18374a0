import { convert } from '../convert/convert.ts'
import { type Host, loadProject } from '../file/project.ts'
import type { TargetNode } from '../model/plan.ts'

/** Converts a project in the imaginary directory /srv/shop. `%` stands for `$`, which template strings would expand. */
export function converted(
  compose: string,
  others: Record<string, string> = {},
  environment: Record<string, string> = {},
  ingress: TargetNode['ingress'] = { nodeCidr: '10.44.0.0/16', isEnabled: true, services: [] },
) {
  const files = new Map(
    Object.entries({ 'compose.yaml': compose, ...others }).map(([name, text]) => [`/srv/shop/${name}`, text]),
  )
  const host: Host = {
    directory: '/srv/shop',
    environment: new Map(Object.entries(environment)),
    kindOf: (path) => (files.has(path) ? 'file' : path === '/srv/shop' ? 'directory' : undefined),
    text: (path) => files.get(path)!.replaceAll('%', '$'),
    bytes: (path) => Buffer.from(files.get(path)!),
  }
  const { plan, findings } = convert(loadProject({ paths: [] }, host), {
    name: 'node-1',
    address: '10.44.0.1',
    exposures: [],
    ingress,
  })
  const service = plan.services.at(-1)!
  const pod = service.workload.spec!.template.spec!
  const object = (kind: string) => service.objects.find((one) => one.kind === kind) as Record<string, object>
  const env = Object.fromEntries(
    Object.entries(object('Secret')?.data ?? {}).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]),
  )
  const found = findings.map(({ level, place }) => `${level} ${place}`)
  return { plan, findings, found, service, pod, container: pod.containers[0]!, object, env }
}

/** A file with the service `web`, which has these further keys in flow style. */
export function web(keys: string, rest = ''): string {
  return `services:\n  web: { image: web, restart: always, ${keys} }\n${rest}`
}
