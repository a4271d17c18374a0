/** The Helm release that a SiteStack asks for in one site. Pure. */
import { weightOf } from '../../../framework/object-work/budget.ts'
import { writeTar } from '../../../payload/tar.ts'
import type { HelmChartSpec } from '../../applications/helm/index.ts'
import { digestOf, isMapping, parseManifest } from '../../applications/manifests/index.ts'
import { isCrd } from './crds/read.ts'
import { type Variables, variablesOf } from './render.ts'
import { type SiteStack, StackError } from './shared/stack.ts'

export interface Release {
  spec: HelmChartSpec
  digest: string
  sizeBytes: number
}

/** Helm stores a release in one Secret, which holds 1 MiB. */
export const maxSiteBytes = 700_000
/** Below the budget for the HelmCharts of one namespace. */
export const maxStackBytes = 30_000_000
export const sizeAdvice = 'put the application into a chart in a registry, and use spec.chart.ref'

/** A name that is too long keeps its beginning, and ends with a hash. */
export function fitName(name: string, maxLength: number): string {
  return name.length <= maxLength ? name : `${name.slice(0, maxLength - 9)}-${Bun.SHA256.hash(name, 'hex').slice(0, 8)}`
}

/** Manifests are the values of this chart, so Helm applies and prunes them, but never reads them as templates. */
function manifestsChart(): string {
  const entries = Object.entries({
    'Chart.yaml': 'apiVersion: v2\nname: manifests\nversion: 1.0.0\n',
    'templates/objects.yaml': '{{ range .Values.objects }}\n---\n{{ toJson . }}\n{{ end }}\n',
  }).map(([path, text]) => ({ path: `manifests/${path}`, mode: 0o644, content: Buffer.from(text) }))
  return Buffer.from(Bun.gzipSync(Buffer.from(writeTar(entries)))).toString('base64')
}

export const referencePattern = /(\$?)\$\(([\w.-]+)\)/g

/** In a manifest, everything below these fields is text. */
const textFields = /^(data|labels|annotations|matchLabels|nodeSelector|selector|env|command|args)$/

interface Substitution {
  variables: Variables
  /** Undefined for a chart, whose values have no known types. */
  textFields?: RegExp
  charge(bytes: number): void
}

/**
 * Replaces `$(NAME)` after parsing and in one pass, so a site's value can add neither structure nor further references. A string that
 * consists of one reference gets the type of the value.
 */
function substitute(value: unknown, rules: Substitution, isText = false): unknown {
  if (Array.isArray(value)) return value.map((item) => substitute(item, rules, isText))
  if (isMapping(value)) {
    const entries = Object.entries(value).map(([key, item]) => [
      key,
      substitute(item, rules, isText || rules.textFields?.test(key)),
    ])
    return Object.fromEntries(entries)
  }
  if (typeof value !== 'string') return value
  const { variables, charge } = rules
  const text = value.replace(referencePattern, (found, escaped: string, name: string) => {
    if (!Object.hasOwn(variables, name)) return found
    charge(String(variables[name]).length)
    return escaped ? found.slice(1) : String(variables[name])
  })
  const only = /^\$\(([\w.-]+)\)$/.exec(value)?.[1]
  return only !== undefined && !isText && Object.hasOwn(variables, only) ? variables[only] : text
}

/** Renders one version of a stack, and remembers the result for each site. */
export class StackRenderer {
  /** Before the substitution. */
  readonly values: object
  readonly #releases = new Map<string, { inputs: string; release: Release }>()

  /** Throws if the manifests are malformed. */
  constructor(readonly stack: SiteStack) {
    const { chart, manifests = '' } = stack.spec
    this.values = chart
      ? (chart.values ?? {})
      : {
          objects: parseManifest(Buffer.from(manifests))
            .objects.filter((one) => !isCrd(one))
            .map(({ body }) => body),
        }
  }

  /** Throws StackError if the release is too large. */
  render(site: string, siteValues?: Variables): Release {
    const variables = variablesOf(this.stack, site, siteValues)
    const inputs = digestOf(variables)
    if (this.#releases.get(site)?.inputs !== inputs)
      this.#releases.set(site, { inputs, release: this.#render(site, variables) })
    return this.#releases.get(site)!.release
  }

  #render(site: string, variables: Variables): Release {
    const { chart, overrides } = this.stack.spec
    const { ref, content, ca, plainHTTP, pullSecret } = chart ?? {}
    const layers = [this.values, overrides?.find((one) => one.site === site)?.chartValues]
    let sizeBytes = 0
    const charge = (bytes: number): void => {
      sizeBytes += bytes
      if (sizeBytes > maxSiteBytes) throw new StackError(`a site needs more than ${maxSiteBytes} bytes: ${sizeAdvice}`)
    }
    charge(weightOf([layers, ref, content, ca]))
    const [common, values] = substitute(layers, { variables, charge, ...(!chart && { textFields }) }) as object[]
    const source = {
      chart: ref,
      chartContent: content,
      repoCA: ca,
      plainHTTP,
      dockerRegistrySecret: pullSecret ? { name: pullSecret } : undefined,
    }
    const spec = {
      ...source,
      ...(!chart && { chartContent: manifestsChart() }),
      valuesContent: JSON.stringify(common),
      values,
    }
    const fields = Object.entries(spec).filter(([, value]) => value !== undefined)
    // The generated archive is left out, because its bytes may change with the version of Bun.
    return { spec: Object.fromEntries(fields), digest: digestOf([source, common, values]), sizeBytes }
  }
}
