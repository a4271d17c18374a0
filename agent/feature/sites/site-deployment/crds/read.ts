/** Finds the CRDs in manifests and in a chart's archive. No template is run. */
import { gunzipSync } from 'node:zlib'
import { readYaml } from '../../../../../api/codec/yaml/read.ts'
import type { CustomResourceDefinition } from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import { messageOf } from '../../../../control/controller-runtime/writer.ts'
import { readTarFiles } from '../../../../worker/oci/tar-index.ts'
import { isMapping, parseManifest } from '../../../applications/manifests/index.ts'

interface Dependency {
  name: string
  alias?: string
  condition?: string
  tags?: string[]
}

export const isCrd = ({ apiVersion, kind }: { apiVersion: string; kind: string }): boolean =>
  apiVersion === 'apiextensions.k8s.io/v1' && kind === 'CustomResourceDefinition'

export const crdsOfManifests = (bytes: Buffer): CustomResourceDefinition[] =>
  parseManifest(bytes)
    .objects.filter(isCrd)
    .map(({ body }) => body as unknown as CustomResourceDefinition)

export async function unpackChart(archive: Buffer): Promise<Map<string, Buffer>> {
  const files = await readTarFiles('the chart', gunzipSync(archive, { maxOutputLength: 16 << 20 }))
  return new Map(files.entries().map(([path, bytes]) => [path.slice(path.indexOf('/') + 1), bytes]))
}

const valueAt = (values: unknown, path: string): unknown =>
  path.split('.').reduce((value, key) => (isMapping(value) ? value[key] : undefined), values)

/**
 * The CRDs in the `crds` folders of a chart and of its enabled subcharts, which `helm package` stores unpacked.
 * @param overrides layers of values, the strongest first
 */
export function crdsOfChart(files: Map<string, Buffer>, overrides: unknown[], folder = ''): CustomResourceDefinition[] {
  const yaml = (name: string): unknown => readYaml(`${files.get(folder + name) ?? '{}'}`, { isFile: true }).value
  const paths = [...files.keys()].flatMap((path) => (path.startsWith(folder) ? path.slice(folder.length) : []))
  const own = paths
    .filter((path) => path.startsWith('crds/') && /\.(ya?ml|json)$/i.test(path))
    .flatMap((path) => {
      try {
        return crdsOfManifests(files.get(folder + path)!)
      } catch (error) {
        throw new Error(`${folder}${path}: ${messageOf(error)}`)
      }
    })
  const subcharts = new Set(
    paths.flatMap((path) => (path.startsWith('charts/') && path.includes('/crds/') ? path.split('/')[1]! : [])),
  )
  if (subcharts.size === 0) return own
  const layers = [...overrides, yaml('values.yaml')]
  const declared = ['Chart.yaml', 'requirements.yaml'].flatMap(
    (name) => (valueAt(yaml(name), 'dependencies') ?? []) as Dependency[],
  )
  return own.concat(
    [...subcharts].flatMap((name) => {
      const uses = declared.filter((one) => one.name === name)
      const defaults = yaml(`charts/${name}/values.yaml`)
      const enabled = uses.find((one) => isEnabled(one, [...layers, { [one.alias ?? name]: defaults }]))
      if (uses.length > 0 && !enabled) return []
      const inherited = layers.map((layer) => ({ global: valueAt(layer, 'global'), tags: valueAt(layer, 'tags') }))
      const values = layers.map((layer) => valueAt(layer, enabled?.alias ?? name))
      return crdsOfChart(files, [...inherited, ...values], `${folder}charts/${name}/`)
    }),
  )
}

/** As in Helm, the first condition that is set decides. Otherwise one true tag is enough. */
function isEnabled({ condition, tags }: Dependency, layers: unknown[]): boolean {
  const switches = (paths: string[] = []): boolean[] =>
    paths
      .map((path) => layers.map((layer) => valueAt(layer, path.trim())).find((value) => value !== undefined))
      .filter((value) => typeof value === 'boolean')
  const tagged = switches(tags?.map((tag) => `tags.${tag}`))
  return switches(condition?.split(','))[0] ?? (tagged.length === 0 || tagged.includes(true))
}
