/** Where the API server asks somebody else. Upstream: k8s.io/apiserver/pkg/util/webhook/validation.go. */
import type { ServiceReference, WebhookClientConfig } from '../../generated/types/admissionregistration-v1.ts'
import type { FieldErrors } from './field-error.ts'
import { dns1035Label, dnsSubdomain, portNumber } from './format.ts'
import { parseUrl } from './url.ts'

/** Either a URL or a service. */
export function validateClientConfig({ url, service }: WebhookClientConfig, path: string, errors: FieldErrors): void {
  if ((url === undefined) === (service === undefined)) {
    errors.required(path, 'exactly one of url or service is required')
  } else if (url !== undefined) validateWebhookUrl(url, `${path}.url`, errors)
  else validateWebhookService(service!, `${path}.service`, errors)
}

function validateWebhookUrl(url: string, path: string, errors: FieldErrors): void {
  const form = '; desired format: https://host[/path]'
  const parsed = parseUrl(url)
  if (typeof parsed === 'string') {
    errors.required(path, `url must be a valid URL: ${parsed}${form}`)
    return
  }
  if (parsed.scheme !== 'https') errors.invalid(path, parsed.scheme, `'https' is the only allowed URL scheme${form}`)
  if (parsed.host === '') errors.invalid(path, '', `host must be specified${form}`)
  if (parsed.user !== undefined) errors.invalid(path, parsed.user, 'user information is not permitted in the URL')
  if (parsed.fragment !== '') errors.invalid(path, parsed.fragment, 'fragments are not permitted in the URL')
  if (parsed.query !== '') errors.invalid(path, parsed.query, 'query parameters are not permitted in the URL')
}

function validateWebhookService(service: ServiceReference, at: string, errors: FieldErrors): void {
  // Upstream takes the one for the other, and so names the wrong one of the two when it is missing.
  const { name: namespace, namespace: name, path, port = 0 } = service
  if (!name) errors.required(`${at}.name`)
  if (!namespace) errors.required(`${at}.namespace`)
  for (const detail of portNumber(port)) errors.invalid(`${at}.port`, port, `port is not valid: ${detail}`)
  if (!path || path === '/') return
  const wrong = (detail: string) => errors.invalid(`${at}.path`, path, detail)
  if (path === '//') {
    wrong('segment[0] may not be empty')
    return
  }
  if (!path.startsWith('/')) wrong("must start with a '/'")
  const segments = path.slice(1).replace(/\/$/, '').split('/')
  for (const [i, segment] of segments.entries()) {
    if (segment === '') wrong(`segment[${i}] may not be empty`)
    else for (const detail of dnsSubdomain(segment)) wrong(`segment[${i}]: ${detail}`)
  }
}

/** Versions of AdmissionReview and ConversionReview that a server may send. */
const reviewVersions = ['v1', 'v1beta1']

export function validateReviewVersions(versions: string[], path: string, errors: FieldErrors, emptyDetail = ''): void {
  if (versions.length === 0) {
    errors.required(path, emptyDetail)
    return
  }
  const seen = new Set<string>()
  for (const [i, version] of versions.entries()) {
    if (seen.has(version)) errors.invalid(`${path}[${i}]`, version, 'duplicate version')
    else errors.invalidAll(`${path}[${i}]`, version, dns1035Label(version))
    seen.add(version)
  }
  if (!versions.some((version) => reviewVersions.includes(version))) {
    errors.invalid(path, versions, `must include at least one of ${reviewVersions.join(', ')}`)
  }
}
