/** The Gateway API kinds, with the fields that Skein reads and writes. Their CRDs set the defaults. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { Condition, LabelSelector } from '../../../../../api/schema/generated/types/meta-v1.ts'

export const gatewayGroup = 'gateway.networking.k8s.io'

export interface Reference {
  group?: string
  kind?: string
  namespace?: string
  name: string
  port?: number
}

export interface GatewayClass extends KubernetesObject {
  spec: { controllerName: string; parametersRef?: Reference }
  status?: { conditions?: Condition[]; supportedFeatures?: { name: string }[] }
}

export interface Listener {
  name: string
  port: number
  protocol: string
  hostname?: string
  tls?: { mode?: string; certificateRefs?: Reference[]; options?: Record<string, string> }
  allowedRoutes?: {
    kinds?: { group?: string; kind: string }[]
    namespaces?: { from?: string; selector?: LabelSelector }
  }
}

export interface Gateway extends KubernetesObject {
  spec: {
    gatewayClassName: string
    listeners: Listener[]
    addresses?: { type?: string; value?: string }[]
    infrastructure?: { parametersRef?: Reference; labels?: object; annotations?: object }
    allowedListeners?: { namespaces?: { from?: string } }
    tls?: { frontend?: object; backend?: object }
  }
  status?: {
    addresses?: { type: string; value: string }[]
    conditions?: Condition[]
    listeners?: { name: string; conditions: Condition[] }[]
  }
}

export interface NamedValue {
  name: string
  value: string
}

export interface HeaderChanges {
  set?: NamedValue[]
  add?: NamedValue[]
  remove?: string[]
}

export interface PathModifier {
  type: string
  replaceFullPath?: string
  replacePrefixMatch?: string
}

export interface Cors {
  allowOrigins?: string[]
  allowMethods?: string[]
  allowHeaders?: string[]
  exposeHeaders?: string[]
  allowCredentials?: boolean
  maxAge?: number
}

export interface Filter {
  type: string
  requestHeaderModifier?: HeaderChanges
  responseHeaderModifier?: HeaderChanges
  requestRedirect?: { scheme?: string; hostname?: string; port?: number; path?: PathModifier; statusCode?: number }
  urlRewrite?: { hostname?: string; path?: PathModifier }
  requestMirror?: { backendRef: Reference; percent?: number; fraction?: { numerator: number; denominator?: number } }
  cors?: Cors
}

export interface RouteMatch {
  path?: { type?: string; value?: string }
  /** An HTTP method, or a gRPC service and method. */
  method?: string | { type?: string; service?: string; method?: string }
  headers?: (NamedValue & { type?: string })[]
  queryParams?: (NamedValue & { type?: string })[]
}

export interface RouteRule {
  name?: string
  matches?: RouteMatch[]
  filters?: Filter[]
  backendRefs?: (Reference & { weight?: number; filters?: Filter[] })[]
  timeouts?: { request?: string; backendRequest?: string }
}

export interface ParentReference extends Reference {
  sectionName?: string
}

/** HTTPRoute, GRPCRoute or TLSRoute. */
export interface Route extends KubernetesObject {
  spec: { parentRefs?: ParentReference[]; hostnames?: string[]; rules?: RouteRule[] }
  status?: { parents?: { parentRef: ParentReference; controllerName: string; conditions: Condition[] }[] }
}

export interface ReferenceGrant extends KubernetesObject {
  spec: {
    from: { group: string; kind: string; namespace: string }[]
    to: { group: string; kind: string; name?: string }[]
  }
}

export interface BackendTlsPolicy extends KubernetesObject {
  spec: { targetRefs?: Reference[] }
}

function kind<T extends KubernetesObject>(kind: string, resource: string, namespaced = true): ResourceRef<T> {
  return { group: gatewayGroup, version: 'v1', kind, resource, namespaced }
}

export const gatewayclasses = kind<GatewayClass>('GatewayClass', 'gatewayclasses', false)
export const gateways = kind<Gateway>('Gateway', 'gateways')
export const httproutes = kind<Route>('HTTPRoute', 'httproutes')
export const grpcroutes = kind<Route>('GRPCRoute', 'grpcroutes')
export const tlsroutes = kind<Route>('TLSRoute', 'tlsroutes')
export const referencegrants = kind<ReferenceGrant>('ReferenceGrant', 'referencegrants')
export const backendtlspolicies = kind<BackendTlsPolicy>('BackendTLSPolicy', 'backendtlspolicies')

export const routeKinds = [httproutes, grpcroutes, tlsroutes]
