// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { ObjectReference, PodTemplateSpec } from './core-v1.ts'
import type { LabelSelector, ListMeta, ObjectMeta } from './meta-v1.ts'
import type { WorkloadPodGroupDisruptionMode, WorkloadPodGroupResourceClaim, WorkloadPodGroupSchedulingConstraints, WorkloadPodGroupSchedulingPolicy } from './scheduling-v1alpha3.ts'

/** CronJob represents the configuration of a single cron job. */
export interface CronJob {
  apiVersion?: 'batch/v1'
  kind?: 'CronJob'
  /** Standard object's metadata. */
  metadata?: ObjectMeta
  /** Specification of the desired behavior of a cron job, including the schedule. */
  spec?: CronJobSpec
  /** Current status of a cron job. */
  status?: CronJobStatus
}

/** CronJobList is a collection of cron jobs. */
export interface CronJobList {
  apiVersion?: 'batch/v1'
  kind?: 'CronJobList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** items is the list of CronJobs. */
  items: CronJob[]
}

/** CronJobSpec describes how the job execution will look like and when it will actually run. */
export interface CronJobSpec {
  /** The schedule in Cron format, see https://en.wikipedia.org/wiki/Cron. */
  schedule: string
  /** The time zone name for the given schedule, see https://en.wikipedia.org/wiki/List_of_tz_database_time_zones. */
  timeZone?: string
  /** Optional deadline in seconds for starting the job if it misses scheduled time for any reason. */
  startingDeadlineSeconds?: number
  /** Specifies how to treat concurrent executions of a Job. */
  concurrencyPolicy?: string
  /** This flag tells the controller to suspend subsequent executions, it does not apply to already started executions. */
  suspend?: boolean
  /** Specifies the job that will be created when executing a CronJob. */
  jobTemplate: JobTemplateSpec
  /** The number of successful finished jobs to retain. */
  successfulJobsHistoryLimit?: number
  /** The number of failed finished jobs to retain. */
  failedJobsHistoryLimit?: number
}

/** CronJobStatus represents the current state of a cron job. */
export interface CronJobStatus {
  /** A list of pointers to currently running jobs. */
  active?: ObjectReference[]
  /** Information when was the last time the job was successfully scheduled. */
  lastScheduleTime?: string
  /** Information when was the last time the job successfully completed. */
  lastSuccessfulTime?: string
}

/** Job represents the configuration of a single job. */
export interface Job {
  apiVersion?: 'batch/v1'
  kind?: 'Job'
  /** Standard object's metadata. */
  metadata?: ObjectMeta
  /** Specification of the desired behavior of a job. */
  spec?: JobSpec
  /** Current status of a job. */
  status?: JobStatus
}

/** JobCondition describes current state of a job. */
export interface JobCondition {
  /** Type of job condition, Complete or Failed. */
  type: string
  /** Status of the condition, one of True, False, Unknown. */
  status: string
  /** Last time the condition was checked. */
  lastProbeTime?: string
  /** Last time the condition transit from one status to another. */
  lastTransitionTime?: string
  /** (brief) reason for the condition's last transition. */
  reason?: string
  /** Human readable message indicating details about last transition. */
  message?: string
}

/** JobList is a collection of jobs. */
export interface JobList {
  apiVersion?: 'batch/v1'
  kind?: 'JobList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** items is the list of Jobs. */
  items: Job[]
}

/** JobSchedulingConfiguration composes the reusable workload-aware scheduling building blocks. */
export interface JobSchedulingConfiguration {
  /** SchedulingPolicy defines the scheduling policy for this Job. */
  schedulingPolicy?: WorkloadPodGroupSchedulingPolicy
  /** SchedulingConstraints defines scheduling constraints (e.g. */
  schedulingConstraints?: WorkloadPodGroupSchedulingConstraints
  /** DisruptionMode defines the mode in which the Job's pods can be disrupted. */
  disruptionMode?: WorkloadPodGroupDisruptionMode
  /** ResourceClaims defines which ResourceClaims may be shared among Pods in the Job. */
  resourceClaims?: WorkloadPodGroupResourceClaim[]
}

/** JobSpec describes how the job execution will look like. */
export interface JobSpec {
  /** Specifies the maximum desired number of pods the job should run at any given time. */
  parallelism?: number
  /** Specifies the desired number of successfully finished pods the job should be run with. */
  completions?: number
  /** Specifies the duration in seconds relative to the startTime that the job may be continuously active before the system tries to terminate it; value must be positive integer. */
  activeDeadlineSeconds?: number
  /** Specifies the policy of handling failed pods. */
  podFailurePolicy?: PodFailurePolicy
  /** successPolicy specifies the policy when the Job can be declared as succeeded. */
  successPolicy?: SuccessPolicy
  /** Specifies the number of retries before marking this job failed. */
  backoffLimit?: number
  /** Specifies the limit for the number of retries within an index before marking this index as failed. */
  backoffLimitPerIndex?: number
  /** Specifies the maximal number of failed indexes before marking the Job as failed, when backoffLimitPerIndex is set. */
  maxFailedIndexes?: number
  /** A label query over pods that should match the pod count. */
  selector?: LabelSelector
  /** manualSelector controls generation of pod labels and pod selectors. */
  manualSelector?: boolean
  /** Describes the pod that will be created when executing a job. */
  template: PodTemplateSpec
  /** ttlSecondsAfterFinished limits the lifetime of a Job that has finished execution (either Complete or Failed). */
  ttlSecondsAfterFinished?: number
  /** completionMode specifies how Pod completions are tracked. */
  completionMode?: string
  /** suspend specifies whether the Job controller should create Pods or not. */
  suspend?: boolean
  /** podReplacementPolicy specifies when to create replacement Pods. */
  podReplacementPolicy?: string
  /** ManagedBy field indicates the controller that manages a Job. */
  managedBy?: string
  /** scheduling defines the Workload-aware Scheduling configuration for this Job. */
  scheduling?: JobSchedulingConfiguration
}

/** JobStatus represents the current state of a Job. */
export interface JobStatus {
  /** The latest available observations of an object's current state. */
  conditions?: JobCondition[]
  /** Represents time when the job controller started processing a job. */
  startTime?: string
  /** Represents time when the job was completed. */
  completionTime?: string
  /** The number of pending and running pods which are not terminating (without a deletionTimestamp). */
  active?: number
  /** The number of pods which reached phase Succeeded. */
  succeeded?: number
  /** The number of pods which reached phase Failed. */
  failed?: number
  /** The number of pods which are terminating (in phase Pending or Running and have a deletionTimestamp). */
  terminating?: number
  /** completedIndexes holds the completed indexes when .spec.completionMode = "Indexed" in a text format. */
  completedIndexes?: string
  /** FailedIndexes holds the failed indexes when spec.backoffLimitPerIndex is set. */
  failedIndexes?: string
  /** uncountedTerminatedPods holds the UIDs of Pods that have terminated but the job controller hasn't yet accounted for in the status counters. */
  uncountedTerminatedPods?: UncountedTerminatedPods
  /** The number of active pods which have a Ready condition and are not terminating (without a deletionTimestamp). */
  ready?: number
}

/** JobTemplateSpec describes the data a Job should have when created from a template */
export interface JobTemplateSpec {
  /** Standard object's metadata of the jobs created from this template. */
  metadata?: ObjectMeta
  /** Specification of the desired behavior of the job. */
  spec?: JobSpec
}

/** PodFailurePolicy describes how failed pods influence the backoffLimit. */
export interface PodFailurePolicy {
  /** A list of pod failure policy rules. */
  rules: PodFailurePolicyRule[]
}

/** PodFailurePolicyOnExitCodesRequirement describes the requirement for handling a failed pod based on its container exit codes. */
export interface PodFailurePolicyOnExitCodesRequirement {
  /** Restricts the check for exit codes to the container with the specified name. */
  containerName?: string
  /** Represents the relationship between the container exit code(s) and the specified values. */
  operator: string
  /** Specifies the set of values. */
  values: number[]
}

/** PodFailurePolicyOnPodConditionsPattern describes a pattern for matching an actual pod condition type. */
export interface PodFailurePolicyOnPodConditionsPattern {
  /** Specifies the required Pod condition type. */
  type: string
  /** Specifies the required Pod condition status. */
  status: string
}

/** PodFailurePolicyRule describes how a pod failure is handled when the requirements are met. */
export interface PodFailurePolicyRule {
  /** Specifies the action taken on a pod failure when the requirements are satisfied. */
  action: string
  /** Represents the requirement on the container exit codes. */
  onExitCodes?: PodFailurePolicyOnExitCodesRequirement
  /** Represents the requirement on the pod conditions. */
  onPodConditions?: PodFailurePolicyOnPodConditionsPattern[]
}

/** SuccessPolicy describes when a Job can be declared as succeeded based on the success of some indexes. */
export interface SuccessPolicy {
  /** rules represents the list of alternative rules for the declaring the Jobs as successful before `.status.succeeded >= .spec.completions`. */
  rules: SuccessPolicyRule[]
}

/** SuccessPolicyRule describes rule for declaring a Job as succeeded. */
export interface SuccessPolicyRule {
  /** succeededIndexes specifies the set of indexes which need to be contained in the actual set of the succeeded indexes for the Job. */
  succeededIndexes?: string
  /** succeededCount specifies the minimal required size of the actual set of the succeeded indexes for the Job. */
  succeededCount?: number
}

/** UncountedTerminatedPods holds UIDs of Pods that have terminated but haven't been accounted in Job status counters. */
export interface UncountedTerminatedPods {
  /** succeeded holds UIDs of succeeded Pods. */
  succeeded?: string[]
  /** failed holds UIDs of failed Pods. */
  failed?: string[]
}
