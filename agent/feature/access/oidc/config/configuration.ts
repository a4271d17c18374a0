/** Reads Kubernetes' AuthenticationConfiguration. Each field is either applied or refused. */
import { X509Certificate } from 'node:crypto'
import { readYaml } from '../../../../../api/codec/yaml/read.ts'
import { Fields, requireUnique } from '../../../../framework/fields/fields.ts'
import { authenticatorFields, compileMapping, type MapClaims } from './claim-mapping.ts'

/** Where a provider's keys come from. */
export interface IssuerSource {
  url: string
  discoveryUrl: string
  /** PEM. Empty: the system's CAs. */
  certificateAuthority: string
}

export interface JwtAuthenticator {
  source: IssuerSource
  audiences: string[]
  mapClaims: MapClaims
}

export interface Configuration {
  jwt: JwtAuthenticator[]
  /** The only paths that take anonymous requests. Absent: all paths do. */
  anonymousPaths?: ReadonlySet<string>
}

const apiVersions = /^apiserver\.(config\.)?k8s\.io\/v1(alpha1|beta1)?$/
const maxIssuers = 64
const issuerFields = [
  'url',
  'discoveryURL',
  'certificateAuthority',
  'audiences',
  'audienceMatchPolicy',
  'egressSelectorType',
] as const
type IssuerSection = Fields<(typeof issuerFields)[number]>

/** Throws an error that names the first wrong field or line. */
export function parseConfiguration(text: string, clusterDomain: string): Configuration {
  const { value, duplicateKeys } = readYaml(text)
  if (duplicateKeys.length > 0) throw new Error(duplicateKeys[0])
  if (documentCount(text) > 1) throw new Error('expected one YAML document: put all providers into one jwt list')
  const root = new Fields(value, '', ['apiVersion', 'kind', 'jwt', 'anonymous'])
  if (!apiVersions.test(root.text('apiVersion') ?? ''))
    throw root.error('apiVersion', 'expected apiserver.config.k8s.io/v1')
  if (root.text('kind') !== 'AuthenticationConfiguration')
    throw root.error('kind', 'expected AuthenticationConfiguration')
  const authenticators = root.children('jwt', authenticatorFields)
  if (authenticators.length > maxIssuers) throw root.error('jwt', `expected at most ${maxIssuers} items`)
  const issuers = authenticators.map((jwt) => jwt.child('issuer', issuerFields))
  requireUnique(issuers, 'url')
  requireUnique(issuers, 'discoveryURL')
  return {
    jwt: issuers.map((issuer, index) => ({
      source: sourceOf(issuer, clusterDomain),
      audiences: audiencesOf(issuer),
      mapClaims: compileMapping(authenticators[index]!),
    })),
    anonymousPaths: root.has('anonymous')
      ? anonymousPaths(root.child('anonymous', ['enabled', 'conditions']))
      : undefined,
  }
}

/** Empty documents do not count. `readYaml` ignores all but the first. */
function documentCount(text: string): number {
  const hasContent = (part: string) => part.split('\n').some((line) => /^[^#%]/.test(line.trim()))
  return text.split(/^---(?=\s|$)/m).filter(hasContent).length
}

const withoutSlash = (url: string) => (url.endsWith('/') ? url.slice(0, -1) : url)

function sourceOf(issuer: IssuerSection, clusterDomain: string): IssuerSource {
  issuer.forbid(
    ['egressSelectorType'],
    'is not supported, because each node connects to the provider directly: remove the field',
  )
  const url = httpsUrl(issuer, 'url')
  if (url === `https://kubernetes.default.svc.${clusterDomain}`)
    throw issuer.error('url', "is the issuer of this cluster's service account tokens")
  const discoveryUrl = issuer.text('discoveryURL')
    ? httpsUrl(issuer, 'discoveryURL')
    : `${withoutSlash(url)}/.well-known/openid-configuration`
  if (withoutSlash(discoveryUrl) === withoutSlash(url)) throw issuer.error('discoveryURL', 'must differ from url')
  const certificateAuthority = issuer.text('certificateAuthority') ?? ''
  try {
    if (certificateAuthority !== '') new X509Certificate(certificateAuthority)
  } catch {
    throw issuer.error('certificateAuthority', 'expected certificates as PEM text')
  }
  return { url, discoveryUrl, certificateAuthority }
}

function httpsUrl(issuer: IssuerSection, key: 'url' | 'discoveryURL'): string {
  const text = issuer.required(key)
  const url = URL.parse(text)
  if (!url || !text.startsWith('https://') || url.username || url.password || /[\s?#]/.test(text))
    throw issuer.error(key, 'expected an https:// URL without a user, query or fragment')
  return text
}

function audiencesOf(issuer: IssuerSection): string[] {
  const given = issuer.texts('audiences')
  const audiences = [...new Set(given.filter(Boolean))]
  if (audiences.length === 0 || audiences.length < given.length)
    throw issuer.error('audiences', 'expected one or more different strings, such as the client ID')
  const policy = issuer.text('audienceMatchPolicy') ?? ''
  if (policy !== 'MatchAny' && (policy !== '' || audiences.length > 1))
    throw issuer.error('audienceMatchPolicy', 'expected MatchAny, which is optional for a single audience')
  return audiences
}

function anonymousPaths(anonymous: Fields<'enabled' | 'conditions'>): Set<string> | undefined {
  const paths = anonymous.children('conditions', ['path']).map((condition) => {
    if (!condition.text('path')?.startsWith('/')) throw condition.error('path', 'expected a path such as /livez')
    return condition.required('path')
  })
  const isEnabled = anonymous.flag('enabled')
  if (!isEnabled && paths.length > 0) throw anonymous.error('conditions', 'is allowed only if enabled is true')
  return isEnabled && paths.length === 0 ? undefined : new Set(paths)
}
