/**
 * Gateway API's own tests: the profiles for HTTP, gRPC and TLS, with every feature that the class says it has.
 * SKEIN_GATEWAY_TEST=HTTPRouteWeight runs one; SKEIN_GATEWAY_DEFINITIONS=own keeps those of `skein ingress crds`.
 */
import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { gatewayCrds } from '../../agent/feature/network/ingress/gateway/crds.ts'
import type { CustomResourceDefinition, JSONSchemaProps } from '../../api/schema/generated/types/apiextensions-v1.ts'
import { Lab } from '../lab/lab.ts'
import { writeProgramImage } from '../operators/images.ts'
import { gatewayPrograms } from './programs.ts'

const programs = await gatewayPrograms()
let lab: Lab | undefined
afterAll(() => lab?.close(), 600_000)

/** CoreDNS is there for UDPRoute, which is not tested: its pod has only to be ready. */
const images = [
  ...['v1.5.1', 'v1.6.0-dev.2', 'v1.6.0-dev.3'].map((tag) => `gateway-api/echo-basic:${tag}`),
  'coredns/coredns:v1.12.2',
]

interface Profile {
  name: string
  core: { result: string; statistics: object }
  extended?: { result: string; statistics: object }
}

/** What decides how an object is stored. */
function shapeOf(schema: JSONSchemaProps): object {
  const { type, required, maxLength, maxItems, properties = {}, items } = schema
  const below = Object.entries(properties).map(([name, one]) => [name, shapeOf(one)])
  return {
    type,
    maxLength,
    maxItems,
    required: required?.toSorted(),
    usually: schema.default,
    values: schema.enum?.toSorted(),
    below: Object.fromEntries(below),
    items: items && shapeOf(items as JSONSchemaProps),
  }
}

test.each(gatewayCrds().map(({ spec }) => [spec.names.plural, spec] as const))(
  "our %s have the project's fields and defaults",
  (name, ours) => {
    const text = readFileSync(join(programs.definitions, `${ours.group}_${name}.yaml`), 'utf8')
    const shapes = ({ versions }: typeof ours) =>
      versions
        .filter(({ served }) => served)
        .map(({ name, storage, schema }) => ({ name, storage, ...shapeOf(schema!.openAPIV3Schema!.properties!.spec!) }))
        .sort((one, other) => one.name.localeCompare(other.name))
    expect(shapes(ours)).toEqual(shapes((Bun.YAML.parse(text) as CustomResourceDefinition).spec))
  },
)

test(
  'GATEWAY-HTTP, GATEWAY-GRPC and GATEWAY-TLS',
  async () => {
    lab = await Lab.forTest('gw')
    const server = await lab.publicServer('s1', 1, { flags: ['--dht', 'none'], images: ['busybox'] })
    for (const name of images)
      writeProgramImage(join(server.dataDirectory, 'images'), {
        name: `registry.k8s.io/${name}`,
        program: programs.echo,
      })
    await server.up()
    await server.kubectl(['apply', '-f', '-'], { stdin: await server.ask('ingress', 'crds') })
    if (process.env.SKEIN_GATEWAY_DEFINITIONS !== 'own')
      await server.kubectl(['apply', '--server-side', '--force-conflicts', '-f', programs.definitions])
    await server.kubectl(['wait', '--for=condition=Established', 'crd', '--all', '--timeout=150s'])
    const made = {
      apiVersion: 'gateway.networking.k8s.io/v1',
      kind: 'GatewayClass',
      metadata: { name: 'skein' },
      spec: { controllerName: 'skein.local/proxy' },
    }
    await server.kubectl(['apply', '-f', '-'], { stdin: JSON.stringify(made) })
    await server.kubectl(['wait', '--for=condition=Accepted', 'gatewayclass/skein', '--timeout=150s'])

    const results = join(programs.folder, 'results')
    rmSync(results, { recursive: true, force: true })
    mkdirSync(results)
    const one = process.env.SKEIN_GATEWAY_TEST
    const flags = [
      '-test.v',
      '-test.timeout=2h',
      '-test.parallel=8',
      '--gateway-class=skein',
      '--cleanup-base-resources=false',
      '--conformance-profiles=GATEWAY-HTTP,GATEWAY-GRPC,GATEWAY-TLS',
      `--report-output=${results}/report.yaml`,
      // A report is not written without them.
      '--organization=skein',
      '--project=skein',
      '--url=https://skein.invalid',
      '--version=source',
      '--contact=nobody',
      ...(one ? [`--run-test=${one}`] : []),
    ]
    const log = Bun.file(join(results, 'log'))
    const child = Bun.spawn(server.host.command([programs.tests, ...flags]), {
      env: { PATH: process.env.PATH, KUBECONFIG: server.kubeconfig },
      stdio: ['ignore', log, 'inherit'],
    })
    await child.exited
    console.log(`log and report: ${results}`)
    expect(readFileSync(log.name!, 'utf8').match(/--- FAIL: \S+/g) ?? []).toEqual([])
    expect(child.exitCode).toBe(0)
    if (one) return
    const { profiles } = Bun.YAML.parse(readFileSync(join(results, 'report.yaml'), 'utf8')) as { profiles: Profile[] }
    for (const { name, core, extended } of profiles)
      console.log(name, 'core', JSON.stringify(core.statistics), 'extended', JSON.stringify(extended?.statistics))
    expect(profiles.map(({ core }) => core.result)).toEqual(['success', 'success', 'success'])
  },
  3 * 3600_000,
)
