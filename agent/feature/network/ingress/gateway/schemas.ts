/**
 * The fields, defaults and bounds of Gateway API 1.6's standard channel. The upstream CRDs' cross-field rules are
 * checked during planning instead, and reported in the object's status.
 */
import { gatewayGroup } from '../model/gateway-kinds.ts'

export type Schema = Record<string, unknown>

const anyText = { type: 'string' }
const text = (maxLength: number, minLength = 1): Schema => ({ type: 'string', minLength, maxLength })
const oneOf = (...words: string[]): Schema => ({ type: 'string', enum: words })
const integer = (minimum: number, maximum?: number): Schema => ({ type: 'integer', minimum, maximum })
const usually = (schema: Schema, value: unknown): Schema => ({ ...schema, default: value })
const list = (items: Schema, maxItems?: number, minItems?: number): Schema => ({
  type: 'array',
  items,
  maxItems,
  minItems,
})
const keyed = (key: string, schema: Schema): Schema => ({
  ...schema,
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': [key],
})

/** An object schema with required and optional fields. */
export function fields(required: Record<string, Schema>, optional: Record<string, Schema> = {}): Schema {
  const names = Object.keys(required)
  return { type: 'object', properties: { ...required, ...optional }, required: names.length > 0 ? names : undefined }
}

const [group, kind, name, namespace, port] = [text(253, 0), text(63), text(253), text(63), integer(1, 65_535)]
const label = '[a-z0-9]([-a-z0-9]*[a-z0-9])?'
const hostname = { ...text(253), pattern: `^(\\*\\.)?${label}(\\.${label})*$` }
const texts = { type: 'object', additionalProperties: anyText }
const localReference = fields({ group, kind, name })
const reference = fields({ group, kind, name }, { namespace })
const referenceTo = (itsGroup: string, itsKind: string, more: Record<string, Schema> = {}) =>
  fields({ name }, { group: usually(group, itsGroup), kind: usually(kind, itsKind), namespace, ...more })

const condition = fields(
  {
    type: text(316),
    status: oneOf('True', 'False', 'Unknown'),
    reason: text(1024),
    message: text(32_768, 0),
    lastTransitionTime: { ...anyText, format: 'date-time' },
  },
  { observedGeneration: integer(0) },
)
const conditions = keyed('type', list(condition, 8))

export const gatewayClass = {
  spec: fields({ controllerName: name }, { description: text(64, 0), parametersRef: reference }),
  status: fields({}, { conditions, supportedFeatures: keyed('name', list(fields({ name: anyText }), 64)) }),
}

const selector = fields(
  {},
  {
    matchLabels: texts,
    matchExpressions: list(fields({ key: anyText, operator: anyText }, { values: list(anyText) })),
  },
)
const namespacesFrom = (from: string, ...others: string[]) =>
  usually(fields({}, { from: usually(oneOf(from, ...others), from), selector }), { from })
const kinds = list(fields({ kind }, { group: usually(group, gatewayGroup) }), 8)
const secret = referenceTo('', 'Secret')
const addressType = usually(name, 'IPAddress')
const listener = fields(
  { name, port, protocol: text(255) },
  {
    hostname,
    tls: fields(
      {},
      {
        mode: usually(oneOf('Terminate', 'Passthrough'), 'Terminate'),
        certificateRefs: list(secret, 64),
        options: texts,
      },
    ),
    allowedRoutes: usually(fields({}, { kinds, namespaces: namespacesFrom('Same', 'All', 'Selector') }), {
      namespaces: { from: 'Same' },
    }),
  },
)
const validation = fields(
  { caCertificateRefs: list(reference, 16, 1) },
  { mode: usually(oneOf('AllowValidOnly', 'AllowInsecureFallback'), 'AllowValidOnly') },
)
const clientTls = fields({}, { validation })
const frontend = fields({ default: clientTls }, { perPort: keyed('port', list(fields({ port, tls: clientTls }), 64)) })

export const gateway = {
  spec: fields(
    { gatewayClassName: name, listeners: keyed('name', list(listener, 64, 1)) },
    {
      addresses: list(fields({}, { type: addressType, value: text(253, 0) }), 16),
      allowedListeners: fields({}, { namespaces: namespacesFrom('None', 'Same', 'All', 'Selector') }),
      infrastructure: fields({}, { labels: texts, annotations: texts, parametersRef: localReference }),
      tls: fields({}, { frontend, backend: fields({}, { clientCertificateRef: secret }) }),
    },
  ),
  status: fields(
    {},
    {
      addresses: list(fields({ value: name }, { type: addressType }), 16),
      attachedListenerSets: integer(0),
      conditions,
      listeners: keyed(
        'name',
        list(fields({ name, attachedRoutes: integer(0), conditions }, { supportedKinds: kinds }), 64),
      ),
    },
  ),
}

const parentRef = referenceTo(gatewayGroup, 'Gateway', { sectionName: name, port })
const parentRefs = list(parentRef, 32)
const routeStatus = fields({
  parents: list(fields({ parentRef, controllerName: name, conditions: { ...conditions, minItems: 1 } }), 32),
})
const backend = (more: Record<string, Schema>) =>
  referenceTo('', 'Service', { port, weight: usually(integer(0, 1_000_000), 1), ...more })
const matchType = usually(oneOf('Exact', 'RegularExpression'), 'Exact')
const namedValues = (maxLength: number, more: Record<string, Schema> = {}) =>
  keyed('name', list(fields({ name: text(256), value: text(maxLength) }, more), 16))
const headers = namedValues(4096, { type: matchType })
const headerChanges = fields({}, { set: namedValues(4096), add: namedValues(4096), remove: list(anyText, 16) })
const fraction = fields({ numerator: integer(0) }, { denominator: usually(integer(1), 100) })

function rules(
  matches: Schema,
  filterTypes: string[],
  filterFields: Record<string, Schema>,
  more: Record<string, Schema>,
): Schema {
  const filter = fields(
    { type: oneOf('RequestHeaderModifier', 'ResponseHeaderModifier', 'RequestMirror', 'ExtensionRef', ...filterTypes) },
    {
      requestHeaderModifier: headerChanges,
      responseHeaderModifier: headerChanges,
      requestMirror: fields(
        { backendRef: referenceTo('', 'Service', { port }) },
        { percent: integer(0, 100), fraction },
      ),
      extensionRef: localReference,
      ...filterFields,
    },
  )
  const filters = list(filter, 16)
  return list(fields({}, { name, matches, filters, backendRefs: list(backend({ filters }), 16), ...more }), 16)
}

const methods = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'CONNECT', 'OPTIONS', 'TRACE', 'PATCH']
const pathText = text(1024, 0)
const everyPath = { type: 'PathPrefix', value: '/' }
const pathMatch = fields(
  {},
  { type: usually(oneOf('Exact', 'PathPrefix', 'RegularExpression'), 'PathPrefix'), value: usually(pathText, '/') },
)
const httpMatch = fields(
  {},
  {
    path: usually(pathMatch, everyPath),
    method: oneOf(...methods),
    headers,
    queryParams: namedValues(1024, { type: matchType }),
  },
)
const path = fields(
  { type: oneOf('ReplaceFullPath', 'ReplacePrefixMatch') },
  { replaceFullPath: pathText, replacePrefixMatch: pathText },
)
const statusCode = { type: 'integer', enum: [301, 302, 303, 307, 308], default: 302 }
const cors = fields(
  {},
  {
    allowOrigins: list(name, 64),
    allowMethods: list(oneOf(...methods, '*'), 9),
    allowHeaders: list(text(256), 64),
    exposeHeaders: list(text(256), 64),
    allowCredentials: { type: 'boolean' },
    maxAge: usually(integer(1), 5),
  },
)
const httpRules = rules(
  usually(list(httpMatch, 64), [{ path: everyPath }]),
  ['RequestRedirect', 'URLRewrite', 'CORS'],
  {
    requestRedirect: fields({}, { scheme: oneOf('http', 'https'), hostname, port, path, statusCode }),
    urlRewrite: fields({}, { hostname, path }),
    cors,
  },
  { timeouts: fields({}, { request: anyText, backendRequest: anyText }) },
)
const hostnames = list(hostname, 16)

export const httpRoute = {
  spec: fields(
    {},
    { parentRefs, hostnames, rules: usually({ ...httpRules, minItems: 1 }, [{ matches: [{ path: everyPath }] }]) },
  ),
  status: routeStatus,
}

const grpcMatch = fields({}, { headers, method: fields({}, { type: matchType, service: pathText, method: pathText }) })

export const grpcRoute = {
  spec: fields({}, { parentRefs, hostnames, rules: rules(list(grpcMatch, 64), [], {}, {}) }),
  status: routeStatus,
}

const tlsRule = fields({ backendRefs: list(backend({}), 16, 1) }, { name })

export const tlsRoute = {
  spec: fields({ hostnames: list(hostname, 1024, 1), rules: list(tlsRule, 1, 1) }, { parentRefs }),
  status: routeStatus,
}

export const referenceGrant = {
  spec: fields({
    from: list(fields({ group, kind, namespace }), 16, 1),
    to: list(fields({ group, kind }, { name }), 16, 1),
  }),
}
