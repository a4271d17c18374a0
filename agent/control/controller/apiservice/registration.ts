import { isEqualJson } from '../../../../api/object/json-value.ts'
import { apiservices, customresourcedefinitions } from '../../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { APIService } from '../../../../api/schema/generated/types/apiregistration-v1.ts'
import { resourcesServed } from '../../../../api/schema/resource.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { nameOf } from '../../object/meta.ts'

/** `group version groupPriority versionPriority`. Source: cmd/kube-apiserver/app/aggregator.go, pkg/controlplane/apiserver. */
const priorities = `
 v1 18000 1
apps v1 17800 15
events.k8s.io v1 17750 15
authentication.k8s.io v1 17700 15
authorization.k8s.io v1 17600 15
autoscaling v2 17500 30
autoscaling v1 17500 15
batch v1 17400 15
certificates.k8s.io v1 17300 15
certificates.k8s.io v1beta1 17300 9
networking.k8s.io v1 17200 15
policy v1 17100 15
rbac.authorization.k8s.io v1 17000 15
storage.k8s.io v1 16800 15
admissionregistration.k8s.io v1 16700 15
apiextensions.k8s.io v1 16700 15
scheduling.k8s.io v1 16600 15
coordination.k8s.io v1 16500 15
node.k8s.io v1 16300 15
discovery.k8s.io v1 16200 15
resource.k8s.io v1 16200 21
flowcontrol.apiserver.k8s.io v1 16100 21
storagemigration.k8s.io v1 15800 15`

const managed = 'kube-aggregator.kubernetes.io/automanaged'

/**
 * Maintains an APIService for each locally served group version: built-in ones once per leader, and those of CRDs
 * continuously. An APIService without the auto-registration label is left alone.
 * Source: k8s.io/kube-aggregator/pkg/controllers/autoregister, pkg/controlplane/controller/crdregistration.
 */
export function apiServiceRegistrationController({ informers }: ControlContext): ControllerDefinition {
  const services = informers.of(apiservices)
  const builtIn = builtInServices()
  const seenTo = new Set<string>()
  const definedBy = (name: string): APIService | undefined => {
    for (const { spec } of informers.crdOutlines()) {
      const version = spec.versions.find((one) => one.served && nameFor(spec.group, one.name) === name)
      if (version) return localService(spec.group, version.name, 1000, 100, 'true')
    }
    return undefined
  }
  return {
    name: 'autoregister',
    watches: [
      watch(customresourcedefinitions, ({ spec }: CustomResourceDefinition) =>
        spec.versions.map(({ name }) => nameFor(spec.group, name)),
      ),
      watch(apiservices, (service: APIService) => (service.metadata?.labels?.[managed] ? [nameOf(service)] : [])),
    ],
    initial: [...builtIn.keys()],
    async reconcile(name, writer) {
      if (seenTo.has(name)) return undefined
      const current = services.get(name)
      const wanted = builtIn.get(name) ?? definedBy(name)
      if (!current) {
        if (wanted) await writer.create(apiservices, wanted)
      } else if (current.metadata?.labels?.[managed]) {
        if (!wanted) await writer.delete(apiservices, current)
        else if (!isEqualJson(current.spec, wanted.spec)) {
          await writer.update(apiservices, { ...current, spec: wanted.spec })
        }
      }
      if (builtIn.has(name)) seenTo.add(name)
      return undefined
    },
  }
}

const nameFor = (group: string, version: string) => `${version}.${group}`

function builtInServices(): Map<string, APIService> {
  const served = new Set(resourcesServed().map(({ group, version }) => nameFor(group, version)))
  const services = priorities
    .split('\n')
    .slice(1)
    .map((line) => {
      const [group = '', version = '', ofGroup, ofVersion] = line.split(' ')
      return localService(group, version, Number(ofGroup), Number(ofVersion), 'onstart')
    })
  return new Map(services.map((service) => [nameOf(service), service] as const).filter(([name]) => served.has(name)))
}

function localService(
  group: string,
  version: string,
  groupPriorityMinimum: number,
  versionPriority: number,
  kept: 'onstart' | 'true',
): APIService {
  return {
    metadata: { name: nameFor(group, version), labels: { [managed]: kept } },
    spec: { ...(group !== '' && { group }), version, groupPriorityMinimum, versionPriority },
  }
}
