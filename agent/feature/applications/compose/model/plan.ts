/** What the converter produces and the node carries out. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { Deployment } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { PersistentVolumeClaim, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { NetworkMember } from '../../../../network/dns/shared-networks.ts'

export { projectLabel, serviceLabel } from '../shared/labels.ts'

/** On the objects that Traefik's labels become. They belong to the project, not to one service. */
export const routeLabel = 'skein.local/compose-route'

export const conditions = ['service_started', 'service_healthy', 'service_completed_successfully'] as const
export type Condition = (typeof conditions)[number]

/** On a pod whose image can be built. A new ID changes the template, which recreates the service. */
export const imageIdAnnotation = 'skein.local/compose-image-id'

export interface Dependency {
  service: string
  condition: Condition
  isRequired: boolean
  /** An update of the dependency also restarts the dependent service. */
  restarts: boolean
}

export interface Accounts {
  user?: string
  group?: string
  supplementalGroups: string[]
}

export interface HealthTimes {
  intervalSeconds?: number
  timeoutSeconds?: number
  retries?: number
  startSeconds?: number
  startIntervalSeconds?: number
}

export interface ServicePlan {
  name: string
  dependencies: Dependency[]
  replicas: number
  /** Its Service, NetworkPolicy, Secrets and ConfigMap. */
  objects: KubernetesObject[]
  workload: Deployment | Job
  /** Copies the image's files into empty volumes before the workload starts. */
  copyPod?: Pod
  /** The same for the volumes that only the image declares. The node adds it. */
  imageVolumeCopyPod?: Pod
  /** The workload before each of the node's additions, as an earlier release may have started it. */
  earlierWorkloads?: (Deployment | Job)[]
  /** The image can be built, but this command has left it as it was. */
  isBuildSkipped?: boolean
  /** Users and groups that the node looks up in the image. */
  accounts?: Accounts
  /** The node adds the image's HEALTHCHECK, with these changes. Absent if the file has a test or disables it. */
  imageHealth?: HealthTimes
  isHealthDisabled?: boolean
  /** The time after its start at which Docker would call a container unhealthy. */
  unhealthyAfterSeconds?: number
}

export interface Build {
  service: string
  image: string
  /** `pull_policy: build`. */
  isAlways: boolean
  /** For the builder. They end with the context. */
  args: string[]
  /** The text of the Dockerfile, for standard input. */
  input?: string
  /** The values of build secrets that come from variables. */
  environment: Record<string, string>
}

export interface Routes {
  /** Recorded on the Namespace. Absent while the user of an earlier release's project has not chosen. */
  isEnabled?: boolean
  /** The Ingresses come last, by falling priority. */
  objects: KubernetesObject[]
  /** The names of the Services and NetworkPolicies whose port depends on the image. `ports` are those of the file. */
  imagePorts: { name: string; service: string; ports: number[] }[]
}

export interface Plan {
  namespace: string
  directory: string
  /** Sources of bind mounts that must exist, and that a command on another machine cannot check. */
  requiredPaths?: string[]
  /** The names of the services in their networks, for the cluster DNS. */
  networkMembers?: NetworkMember[]
  claims: PersistentVolumeClaim[]
  /** Objects that the user must have created. */
  external: { kind: string; name: string; key?: string }[]
  /** Each service comes after its dependencies. */
  services: ServicePlan[]
  /** Services of inactive profiles, which are left as they are. */
  inactive: string[]
  routes: Routes
  /** The command carries them out, and does not send them. */
  builds?: Build[]
}

export interface TargetNode {
  name: string
  /** Such as `amd64`. */
  architecture?: string
  /** Where pods reach the host. */
  address?: string
  /** The command of release 0.6.0 refuses many settings without it. */
  hasDockerSettings?: boolean
  /** What the stored project already exposes; see `exposuresOf`. */
  exposures: string[]
  /** `services` are those of the project that the cluster has. */
  ingress: { nodeCidr: string; isEnabled?: boolean; services: string[] }
}
