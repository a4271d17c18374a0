import { keyOf } from '../../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { ingressclasses, ingresses } from '../../../../../api/schema/generated/resources.ts'
import type { Condition } from '../../../../../api/schema/generated/types/meta-v1.ts'
import { ingressPorts } from '../ingresses/planner.ts'
import { ValidationError } from '../model/checks.ts'
import { controllerName, hasOurStatus, isOurIngress } from '../model/classes.ts'
import { gatewayclasses, gatewayGroup, gateways, routeKinds } from '../model/gateway-kinds.ts'
import { metadataOf } from '../model/model.ts'
import type { Objects } from '../model/plan-input.ts'
import type { Plan } from '../plan/plan.ts'
import type { Proxies } from './addresses.ts'
import {
  type ConditionResult,
  conditionResult,
  gatewayAddresses,
  gatewayConditions,
  listenerConditions,
  routeConditions,
} from './conditions.ts'

/** Gateway API refuses a route's status with more entries. */
const maxParents = 32

/** The supported features, as Gateway API's conformance tests name them. Those tests run for each one. */
const features = [
  'Gateway',
  'GatewayHTTPListenerIsolation',
  'GatewayPort8080',
  'ReferenceGrant',
  'GRPCRoute',
  'GRPCRouteNamedRouteRule',
  'TLSRoute',
  'TLSRouteModeMixed',
  'TLSRouteModeTerminate',
  ...[
    '',
    '303RedirectStatusCode',
    '307RedirectStatusCode',
    '308RedirectStatusCode',
    'BackendProtocolH2C',
    'BackendProtocolWebSocket',
    'BackendRequestHeaderModification',
    'BackendTimeout',
    'CORS',
    'DestinationPortMatching',
    'HostRewrite',
    'MethodMatching',
    'NamedRouteRule',
    'ParentRefPort',
    'PathRedirect',
    'PathRewrite',
    'PortRedirect',
    'QueryParamMatching',
    'RequestMirror',
    'RequestMultipleMirrors',
    'RequestPercentageMirror',
    'RequestTimeout',
    'ResponseHeaderModification',
    'SchemeRedirect',
  ].map((name) => `HTTPRoute${name}`),
].sort()

/** An object as it is now, with the status that it should have. */
export interface DesiredStatus {
  ref: ResourceRef
  object: KubernetesObject & { status?: object }
  status: object
}

/** Computes the statuses of objects from a plan. Pure. */
export class Statuses {
  readonly #remarks: Map<KubernetesObject, string>

  constructor(
    readonly plan: Plan,
    readonly objects: Objects,
    readonly proxies: Proxies,
    readonly now: string,
  ) {
    this.#remarks = new Map(plan.problems.map(({ object, message }) => [object, message]))
  }

  /** The objects whose status must be updated. */
  due(): DesiredStatus[] {
    return [...this.#ofClasses(), ...this.#ofGateways(), ...this.#ofRoutes(), ...this.#ofIngresses()].filter(
      ({ object, status }) => !Bun.deepEquals(object.status, status),
    )
  }

  #conditions(judged: KubernetesObject, verdicts: ConditionResult[], before: Condition[] = []): Condition[] {
    return verdicts.map((one) => ({
      ...one,
      observedGeneration: metadataOf(judged).generation,
      lastTransitionTime:
        before.find(({ type, status }) => type === one.type && status === one.status)?.lastTransitionTime ?? this.now,
    }))
  }

  *#ofIngresses(): Generator<DesiredStatus> {
    const ports = Object.values(ingressPorts)
    // Port errors are the only errors that an Ingress's status can hold.
    const lacking = ports
      .filter((port) => !this.proxies.serves(port))
      .map((port) => ({ port, protocol: 'TCP', error: 'skein.local/PortUnavailable' }))
    const ingress = this.proxies.addresses(ports).map((ip) => ({ ip, ports: lacking.length > 0 ? lacking : undefined }))
    const planned = new Set(this.plan.ingresses.map(({ metadata }) => metadata?.uid))
    const classes = this.objects.list(ingressclasses)
    for (const object of this.objects.list(ingresses)) {
      const isOurs = isOurIngress(object, classes)
      // While no node is ready, an Ingress keeps its addresses. They also mark it as Skein's.
      if (isOurs && ingress.length > 0 && planned.has(object.metadata?.uid))
        yield { ref: ingresses, object, status: { loadBalancer: { ingress } } }
      else if (!isOurs && hasOurStatus(object)) yield { ref: ingresses, object, status: { loadBalancer: {} } }
    }
  }

  *#ofClasses(): Generator<DesiredStatus> {
    for (const object of this.objects.list(gatewayclasses)) {
      if (object.spec.controllerName !== controllerName) continue
      const refusal =
        object.spec.parametersRef &&
        new ValidationError('the proxy takes no parameters: remove parametersRef', 'InvalidParameters')
      const conditions = this.#conditions(object, [conditionResult('Accepted', refusal)], object.status?.conditions)
      yield {
        ref: gatewayclasses,
        object,
        status: { conditions, supportedFeatures: features.map((name) => ({ name })) },
      }
    }
  }

  *#ofGateways(): Generator<DesiredStatus> {
    for (const planned of this.plan.gateways) {
      const { gateway } = planned
      const object = this.objects.get(gateways, keyOf(gateway))
      if (!object || object.metadata?.uid !== gateway.metadata?.uid) continue
      const listeners = planned.listeners.map((listener) => {
        const { name } = listener.spec
        const before = object.status?.listeners?.find((one) => one.name === name)?.conditions
        return {
          name,
          attachedRoutes: listener.attached.size,
          supportedKinds: listener.kinds.map((kind) => ({ group: gatewayGroup, kind })),
          conditions: this.#conditions(gateway, listenerConditions(listener, this.proxies), before),
        }
      })
      const addresses = gatewayAddresses(planned, this.proxies).map((value) => ({ type: 'IPAddress', value }))
      const verdicts = gatewayConditions(planned, this.proxies, this.#remarks.get(gateway))
      const ofOthers = object.status?.conditions?.filter(({ type }) => type.includes('/')) ?? []
      const conditions = [...this.#conditions(gateway, verdicts, object.status?.conditions), ...ofOthers]
      yield { ref: gateways, object, status: { addresses, conditions, listeners } }
    }
  }

  /** The entries of other controllers in a route's status are kept. */
  *#ofRoutes(): Generator<DesiredStatus> {
    const byUid = new Map(this.plan.routes.map((planned) => [planned.route.metadata?.uid, planned]))
    for (const ref of routeKinds) {
      for (const object of this.objects.list(ref)) {
        const { ours = [], others = [] } = Object.groupBy(object.status?.parents ?? [], (one) =>
          one.controllerName === controllerName ? 'ours' : 'others',
        )
        const planned = byUid.get(object.metadata?.uid)
        const wanted =
          planned?.parents.slice(0, Math.max(0, maxParents - others.length)).map(({ reference, refusal }) => {
            const before = ours.find(({ parentRef }) => Bun.deepEquals(parentRef, reference))?.conditions
            const verdicts = routeConditions(planned, refusal, this.#remarks.get(planned.route))
            return {
              parentRef: reference,
              controllerName,
              conditions: this.#conditions(planned.route, verdicts, before),
            }
          }) ?? []
        if (!Bun.deepEquals(wanted, ours)) yield { ref, object, status: { parents: [...others, ...wanted] } }
      }
    }
  }
}
