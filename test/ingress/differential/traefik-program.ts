/** Runs Traefik from conda-forge with its Kubernetes providers, so that it reads the same objects as Skein. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { traefikKinds } from '../../../agent/feature/network/ingress/model/traefik-kinds.ts'
import type { ProxyLab } from '../../../agent/feature/network/ingress/test/proxy-lab.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import {
  configmaps,
  endpointslices,
  ingressclasses,
  ingresses,
  namespaces,
  nodes,
  secrets,
  services,
} from '../../../api/schema/generated/resources.ts'
import { cacheDirectory } from '../../../scripts/debian/fetch.ts'
import { output } from '../../lab/command.ts'
import { traefikRelease } from './traefik-differences.ts'

export async function traefikProgram(): Promise<string> {
  const prefix = cacheDirectory(`traefik-${traefikRelease}`)
  const program = join(prefix, 'bin/traefik')
  if (existsSync(program)) return program
  if (!Bun.which('micromamba'))
    throw new Error(`this test needs micromamba, or Traefik ${traefikRelease} at ${program}`)
  const channel = ['--override-channels', '--channel', 'conda-forge']
  await output(['micromamba', 'create', '--yes', '--prefix', prefix, ...channel, `traefik=${traefikRelease}`], {
    timeoutMs: 600_000,
  })
  return program
}

const kinds: ResourceRef[] = [
  configmaps,
  endpointslices,
  ingressclasses,
  ingresses,
  namespaces,
  nodes,
  secrets,
  services,
  ...traefikKinds,
]

/** Lists the lab's objects, with Traefik as the controller of their class. Watches stay silent. */
async function respond(lab: ProxyLab, { pathname, searchParams }: URL): Promise<Response> {
  const ref = kinds.find(({ resource }) => pathname.endsWith(`/${resource}`))
  if (!ref || searchParams.has('sendInitialEvents')) return new Response('', { status: 400 })
  if (searchParams.has('watch'))
    return new Response(new ReadableStream({ start: (stream) => stream.enqueue('\n') }), {
      headers: { 'content-type': 'application/json' },
    })
  const { items, metadata } = await lab.client.resource(ref).list()
  const change = ref === ingressclasses && { spec: { controller: 'traefik.io/ingress-controller' } }
  return Response.json({
    apiVersion: join(ref.group, ref.version),
    kind: `${ref.kind}List`,
    metadata,
    items: items.map((one) => ({ ...one, ...change })),
  })
}

/** With the entry points of k3s, in the lab's second namespace. */
export function startTraefik(program: string, lab: ProxyLab, cleanup: AsyncDisposableStack): void {
  const api = lab.other.enter(() =>
    Bun.serve({ hostname: '127.0.0.1', port: 0, idleTimeout: 0, fetch: ({ url }) => respond(lab, new URL(url)) }),
  )
  cleanup.defer(() => void api.stop(true))
  const flags = [
    '--global.checkNewVersion=false',
    '--global.sendAnonymousUsage=false',
    '--entryPoints.web.address=:80',
    '--entryPoints.websecure.address=:443',
    '--entryPoints.websecure.http.tls=true',
    ...['CRD', 'Ingress'].flatMap((name) =>
      [`endpoint=${api.url.origin}`, 'allowEmptyServices=true'].map((flag) => `--providers.kubernetes${name}.${flag}`),
    ),
  ]
  const command = ['nsenter', `--net=/run/netns/${lab.other.name}`, program, ...flags]
  cleanup.use(Bun.spawn(command, { env: { PATH: process.env.PATH }, cwd: lab.directory, stdout: 'inherit' }))
}
