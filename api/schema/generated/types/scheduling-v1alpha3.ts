// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { Condition, ListMeta, ObjectMeta } from './meta-v1.ts'

/** AllCompositeDisruptionMode means that children of a CompositePodGroup can only be disrupted or preempted together. */
export interface AllCompositeDisruptionMode {
}

/** AllDisruptionMode specifies that children can only be disrupted together. */
export interface AllDisruptionMode {
}

/** BasicSchedulingPolicy indicates that standard Kubernetes scheduling behavior should be used. */
export interface BasicSchedulingPolicy {
}

/** CompositeBasicSchedulingPolicy indicates that the groups belonging to the composite group should be scheduled independently. */
export interface CompositeBasicSchedulingPolicy {
}

/** CompositeDisruptionMode defines how individual entities within a composite pod group can be disrupted. */
export interface CompositeDisruptionMode {
  /** single specifies that children groups can be disrupted independently from each other. */
  single?: SingleCompositeDisruptionMode
  /** all specifies that all children groups can only be disrupted together. */
  all?: AllCompositeDisruptionMode
}

/** CompositeGangSchedulingPolicy indicates that the groups belonging to the composite group should be scheduled using all-or-nothing semantics. */
export interface CompositeGangSchedulingPolicy {
  /** minGroupCount is the minimum number of child groups that must be schedulable or scheduled at the same time for the scheduler to admit the entire group. */
  minGroupCount: number
}

/** CompositePodGroup represents a runtime instance of pod groups grouped together. */
export interface CompositePodGroup {
  apiVersion?: 'scheduling.k8s.io/v1alpha3'
  kind?: 'CompositePodGroup'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec defines the desired state of the CompositePodGroup. */
  spec: CompositePodGroupSpec
  /** status represents the current observed state of the CompositePodGroup. */
  status?: CompositePodGroupStatus
}

/** CompositePodGroupList contains a list of CompositePodGroup resources. */
export interface CompositePodGroupList {
  apiVersion?: 'scheduling.k8s.io/v1alpha3'
  kind?: 'CompositePodGroupList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** Items is the list of CompositePodGroups. */
  items: CompositePodGroup[]
}

/** CompositePodGroupSchedulingConstraints defines scheduling constraints (e.g. */
export interface CompositePodGroupSchedulingConstraints {
  /** topology defines the topology constraints for the composite pod group. */
  topology?: TopologyConstraint[]
}

/** CompositePodGroupSchedulingPolicy defines the scheduling configuration for a CompositePodGroup. */
export interface CompositePodGroupSchedulingPolicy {
  /** basic specifies that the groups of this composite group should be scheduled independently. */
  basic?: CompositeBasicSchedulingPolicy
  /** gang specifies that the groups of this composite group should be scheduled using all-or-nothing semantics. */
  gang?: CompositeGangSchedulingPolicy
}

/** CompositePodGroupSpec defines the desired state of CompositePodGroup. */
export interface CompositePodGroupSpec {
  /** parentCompositePodGroupName contains the name of the parent composite pod group within the same namespace as this composite pod group. */
  parentCompositePodGroupName?: string
  /** workloadRef references an optional CompositePodGroup template within the Workload object that was used to create the CompositePodGroup. */
  workloadRef: WorkloadReference
  /** schedulingPolicy defines the scheduling policy for this instance of the CompositePodGroup. */
  schedulingPolicy: CompositePodGroupSchedulingPolicy
  /** schedulingConstraints defines optional scheduling constraints (e.g. */
  schedulingConstraints?: CompositePodGroupSchedulingConstraints
  /** disruptionMode defines the mode in which a given CompositePodGroup can be disrupted. */
  disruptionMode?: CompositeDisruptionMode
  /** priorityClassName defines the priority that should be considered when scheduling this CompositePodGroup. */
  priorityClassName?: string
  /** priority is the value of priority of this composite pod group. */
  priority?: number
  /** preemptionPolicy is the Policy for preempting pods/podgroups with lower priority. */
  preemptionPolicy?: string
}

/** CompositePodGroupStatus represents information about the status of a composite pod group. */
export interface CompositePodGroupStatus {
  /** conditions represent the latest observations of the CompositePodGroup's state. */
  conditions?: Condition[]
}

/** CompositePodGroupTemplate represents a template for a CompositePodGroup with a scheduling policy. */
export interface CompositePodGroupTemplate {
  /** name is a unique identifier for the CompositePodGroupTemplate within the Workload. */
  name: string
  /** schedulingPolicy defines the scheduling policy for this template. */
  schedulingPolicy: CompositePodGroupSchedulingPolicy
  /** schedulingConstraints defines optional scheduling constraints (e.g. */
  schedulingConstraints?: CompositePodGroupSchedulingConstraints
  /** disruptionMode defines the mode in which a given CompositePodGroup can be disrupted. */
  disruptionMode?: CompositeDisruptionMode
  /** priorityClassName indicates the priority that should be considered when scheduling a composite pod group created from this template. */
  priorityClassName?: string
  /** priority is the value of priority of composite pod groups created from this template. */
  priority?: number
  /** preemptionPolicy is the Policy for preempting pods/podgroups with lower priority. */
  preemptionPolicy?: string
  /** podGroupTemplates is the list of templates for children PodGroups. */
  podGroupTemplates?: PodGroupTemplate[]
  /** compositePodGroupTemplates is the list of templates for children CompositePodGroups. */
  compositePodGroupTemplates?: CompositePodGroupTemplate[]
}

/** DisruptionMode defines how individual entities within a group can be disrupted. */
export interface DisruptionMode {
  /** single specifies that children can be disrupted independently from each other. */
  single?: SingleDisruptionMode
  /** all specifies that all children can only be disrupted together. */
  all?: AllDisruptionMode
}

/** GangSchedulingPolicy defines the parameters for gang scheduling. */
export interface GangSchedulingPolicy {
  /** minCount is the minimum number of pods that must be schedulable or scheduled at the same time for the scheduler to admit the entire group. */
  minCount: number
}

/** PodGroup represents a runtime instance of pods grouped together. */
export interface PodGroup {
  apiVersion?: 'scheduling.k8s.io/v1alpha3'
  kind?: 'PodGroup'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec defines the desired state of the PodGroup. */
  spec: PodGroupSpec
  /** status represents the current observed state of the PodGroup. */
  status?: PodGroupStatus
}

/** PodGroupList contains a list of PodGroup resources. */
export interface PodGroupList {
  apiVersion?: 'scheduling.k8s.io/v1alpha3'
  kind?: 'PodGroupList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** Items is the list of PodGroups. */
  items: PodGroup[]
}

/** PodGroupResourceClaim references exactly one ResourceClaim, either directly or by naming a ResourceClaimTemplate which is then turned into a ResourceClaim for the PodGroup. */
export interface PodGroupResourceClaim {
  /** name uniquely identifies this resource claim inside the PodGroup. */
  name: string
  /** resourceClaimName is the name of a ResourceClaim object in the same namespace as this PodGroup. */
  resourceClaimName?: string
  /** resourceClaimTemplateName is the name of a ResourceClaimTemplate object in the same namespace as this PodGroup. */
  resourceClaimTemplateName?: string
}

/** PodGroupResourceClaimStatus is stored in the PodGroupStatus for each PodGroupResourceClaim which references a ResourceClaimTemplate. */
export interface PodGroupResourceClaimStatus {
  /** name uniquely identifies this resource claim inside the PodGroup. */
  name: string
  /** resourceClaimName is the name of the ResourceClaim that was generated for the PodGroup in the namespace of the PodGroup. */
  resourceClaimName?: string
}

/** PodGroupSchedulingConstraints defines scheduling constraints (e.g. */
export interface PodGroupSchedulingConstraints {
  /** topology defines the topology constraints for the pod group. */
  topology?: TopologyConstraint[]
}

/** PodGroupSchedulingPolicy defines the scheduling configuration for a PodGroup. */
export interface PodGroupSchedulingPolicy {
  /** basic specifies that the pods in this group should be scheduled using standard Kubernetes scheduling behavior. */
  basic?: BasicSchedulingPolicy
  /** gang specifies that the pods in this group should be scheduled using all-or-nothing semantics. */
  gang?: GangSchedulingPolicy
}

/** PodGroupSpec defines the desired state of a PodGroup. */
export interface PodGroupSpec {
  /** parentCompositePodGroupName contains the name of the parent composite pod group within the same namespace as this pod group. */
  parentCompositePodGroupName?: string
  /** workloadRef references an optional PodGroup template within the Workload object that was used to create the PodGroup. */
  workloadRef?: WorkloadReference
  /** schedulingPolicy defines the scheduling policy for this instance of the PodGroup. */
  schedulingPolicy: PodGroupSchedulingPolicy
  /** schedulingConstraints defines optional scheduling constraints (e.g. */
  schedulingConstraints?: PodGroupSchedulingConstraints
  /** resourceClaims defines which ResourceClaims may be shared among Pods in the group. */
  resourceClaims?: PodGroupResourceClaim[]
  /** disruptionMode defines the mode in which a given PodGroup can be disrupted. */
  disruptionMode?: DisruptionMode
  /** priorityClassName defines the priority that should be considered when scheduling this pod group. */
  priorityClassName?: string
  /** priority is the value of priority of this pod group. */
  priority?: number
  /** preemptionPolicy is the Policy for preempting pods/podgroups with lower priority. */
  preemptionPolicy?: string
}

/** PodGroupStatus represents information about the status of a pod group. */
export interface PodGroupStatus {
  /** conditions represent the latest observations of the PodGroup's state. */
  conditions?: Condition[]
  /** resourceClaimStatuses is status of resource claims. */
  resourceClaimStatuses?: PodGroupResourceClaimStatus[]
}

/** PodGroupTemplate represents a template for a set of pods with a scheduling policy. */
export interface PodGroupTemplate {
  /** name is a unique identifier for the PodGroupTemplate within the Workload. */
  name: string
  /** schedulingPolicy defines the scheduling policy for this PodGroupTemplate. */
  schedulingPolicy: PodGroupSchedulingPolicy
  /** schedulingConstraints defines optional scheduling constraints (e.g. */
  schedulingConstraints?: PodGroupSchedulingConstraints
  /** resourceClaims defines which ResourceClaims may be shared among Pods in the group. */
  resourceClaims?: PodGroupResourceClaim[]
  /** disruptionMode defines the mode in which a given PodGroup can be disrupted. */
  disruptionMode?: DisruptionMode
  /** priorityClassName indicates the priority that should be considered when scheduling a pod group created from this template. */
  priorityClassName?: string
  /** priority is the value of priority of pod groups created from this template. */
  priority?: number
  /** preemptionPolicy is the Policy for preempting pods/podgroups with lower priority. */
  preemptionPolicy?: string
}

/** SingleCompositeDisruptionMode means that individual children of a CompositePodGroup can be disrupted or preempted independently. */
export interface SingleCompositeDisruptionMode {
}

/** SingleDisruptionMode specifies that children can be disrupted independently. */
export interface SingleDisruptionMode {
}

/** TopologyConstraint defines a topology constraint for a PodGroup. */
export interface TopologyConstraint {
  /** key specifies the key of the node label representing the topology domain. */
  key: string
}

/** TypedLocalObjectReference allows to reference typed object inside the same namespace. */
export interface TypedLocalObjectReference {
  /** apiGroup is the group for the resource being referenced. */
  apiGroup?: string
  /** kind is the type of resource being referenced. */
  kind: string
  /** name is the name of resource being referenced. */
  name: string
}

/** Workload allows for expressing scheduling constraints that should be used when managing the lifecycle of workloads from the scheduling perspective, including scheduling, preemption, eviction and other phases. */
export interface Workload {
  apiVersion?: 'scheduling.k8s.io/v1alpha3'
  kind?: 'Workload'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec defines the desired behavior of a Workload. */
  spec: WorkloadSpec
}

/** WorkloadCompositePodGroupAllDisruptionMode indicates that all child groups must be disrupted together. */
export interface WorkloadCompositePodGroupAllDisruptionMode {
}

/** WorkloadCompositePodGroupBasicSchedulingPolicy indicates that the child groups of a composite group should be scheduled independently. */
export interface WorkloadCompositePodGroupBasicSchedulingPolicy {
}

/** WorkloadCompositePodGroupDisruptionMode defines how the child groups of a composite group can be disrupted. */
export interface WorkloadCompositePodGroupDisruptionMode {
  /** single specifies that child groups can be disrupted independently from each other. */
  single?: WorkloadCompositePodGroupSingleDisruptionMode
  /** all specifies that all child groups must be disrupted together. */
  all?: WorkloadCompositePodGroupAllDisruptionMode
}

/** WorkloadCompositePodGroupGangSchedulingPolicy defines the parameters for gang scheduling of a composite group's child groups. */
export interface WorkloadCompositePodGroupGangSchedulingPolicy {
  /** minGroupCount is the minimum number of child groups that must be schedulable at the same time for the scheduler to admit the entire composite group. */
  minGroupCount?: number
}

/** WorkloadCompositePodGroupSchedulingConstraints defines composite-level scheduling constraints, such as topology, for a CompositePodGroup (a group of groups) managed by a workload controller. */
export interface WorkloadCompositePodGroupSchedulingConstraints {
  /** topology specifies desired topological placements for all child groups within the composite group. */
  topology?: TopologyConstraint[]
}

/** WorkloadCompositePodGroupSchedulingPolicy defines the scheduling policy for a CompositePodGroup (a group of groups) managed by a workload controller. */
export interface WorkloadCompositePodGroupSchedulingPolicy {
  /** basic specifies that the child groups of this composite group should be scheduled independently. */
  basic?: WorkloadCompositePodGroupBasicSchedulingPolicy
  /** gang specifies that the child groups of this composite group should be scheduled using all-or-nothing semantics. */
  gang?: WorkloadCompositePodGroupGangSchedulingPolicy
}

/** WorkloadCompositePodGroupSingleDisruptionMode indicates that child groups can be disrupted independently. */
export interface WorkloadCompositePodGroupSingleDisruptionMode {
}

/** WorkloadList contains a list of Workload resources. */
export interface WorkloadList {
  apiVersion?: 'scheduling.k8s.io/v1alpha3'
  kind?: 'WorkloadList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** Items is the list of Workloads. */
  items: Workload[]
}

/** WorkloadPodGroupAllDisruptionMode indicates that all pods in the group must be disrupted together. */
export interface WorkloadPodGroupAllDisruptionMode {
}

/** WorkloadPodGroupBasicSchedulingPolicy indicates standard Kubernetes scheduling behavior. */
export interface WorkloadPodGroupBasicSchedulingPolicy {
}

/** WorkloadPodGroupDisruptionMode defines how individual pods within a group can be disrupted. */
export interface WorkloadPodGroupDisruptionMode {
  /** single specifies that pods can be disrupted independently from each other. */
  single?: WorkloadPodGroupSingleDisruptionMode
  /** all specifies that all pods in the group must be disrupted together. */
  all?: WorkloadPodGroupAllDisruptionMode
}

/** WorkloadPodGroupGangSchedulingPolicy defines the parameters for gang (all-or-nothing) scheduling. */
export interface WorkloadPodGroupGangSchedulingPolicy {
  /** minCount is the minimum number of pods that must be scheduled at the same time for the scheduler to admit the entire group. */
  minCount?: number
}

/** WorkloadPodGroupResourceClaim references a dynamic resource claim that is shared across pods in the group. */
export interface WorkloadPodGroupResourceClaim {
  /** name uniquely identifies this resource claim inside the group. */
  name: string
  /** resourceClaimName is the name of a ResourceClaim object in the same namespace. */
  resourceClaimName?: string
  /** resourceClaimTemplateName is the name of a ResourceClaimTemplate object in the same namespace. */
  resourceClaimTemplateName?: string
}

/** WorkloadPodGroupSchedulingConstraints defines leaf-level scheduling constraints, such as topology. */
export interface WorkloadPodGroupSchedulingConstraints {
  /** topology specifies desired topological placements for all pods within the pod group. */
  topology?: TopologyConstraint[]
}

/** WorkloadPodGroupSchedulingPolicy defines the scheduling policy for a group of pods managed by a workload controller. */
export interface WorkloadPodGroupSchedulingPolicy {
  /** basic specifies that standard, pod-by-pod Kubernetes scheduling behavior should be used. */
  basic?: WorkloadPodGroupBasicSchedulingPolicy
  /** gang specifies all-or-nothing scheduling semantics. */
  gang?: WorkloadPodGroupGangSchedulingPolicy
}

/** WorkloadPodGroupSingleDisruptionMode indicates that individual pods can be disrupted independently. */
export interface WorkloadPodGroupSingleDisruptionMode {
}

/** WorkloadReference references the Workload object together with the template that was used to create a particular PodGroup. */
export interface WorkloadReference {
  /** workloadName is the name of the Workload object that contains a template that was used when creating a pod group. */
  workloadName: string
  /** templateName is the name of a template within the Workload object that was used to create a pod group. */
  templateName: string
}

/** WorkloadSpec defines the desired state of a Workload. */
export interface WorkloadSpec {
  /** controllerRef is an optional reference to the controlling object, such as a Deployment or Job. */
  controllerRef?: TypedLocalObjectReference
  /** podGroupTemplates is the list of templates that make up the Workload. */
  podGroupTemplates?: PodGroupTemplate[]
  /** compositePodGroupTemplates is the list of CompositePodGroup templates that make up the Workload. */
  compositePodGroupTemplates?: CompositePodGroupTemplate[]
}
