// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { ListMeta, ObjectMeta } from './meta-v1.ts'

/** ContainerMetrics sets resource usage metrics of a container. */
export interface ContainerMetrics {
  /** Container name corresponding to the one from pod.spec.containers. */
  name: string
  /** The memory usage is the memory working set. */
  usage: Record<string, string>
}

/** NodeMetrics sets resource usage metrics of a node. */
export interface NodeMetrics {
  apiVersion?: 'metrics.k8s.io/v1beta1'
  kind?: 'NodeMetrics'
  /** Standard object's metadata. */
  metadata?: ObjectMeta
  /** The following fields define time interval from which metrics were collected from the interval [Timestamp-Window, Timestamp]. */
  timestamp: string
  window: string
  /** The memory usage is the memory working set. */
  usage: Record<string, string>
}

/** NodeMetricsList is a list of NodeMetrics. */
export interface NodeMetricsList {
  apiVersion?: 'metrics.k8s.io/v1beta1'
  kind?: 'NodeMetricsList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** List of node metrics. */
  items: NodeMetrics[]
}

/** PodMetrics sets resource usage metrics of a pod. */
export interface PodMetrics {
  apiVersion?: 'metrics.k8s.io/v1beta1'
  kind?: 'PodMetrics'
  /** Standard object's metadata. */
  metadata?: ObjectMeta
  /** The following fields define time interval from which metrics were collected from the interval [Timestamp-Window, Timestamp]. */
  timestamp: string
  window: string
  /** Metrics for all containers are collected within the same time window. */
  containers: ContainerMetrics[]
}

/** PodMetricsList is a list of PodMetrics. */
export interface PodMetricsList {
  apiVersion?: 'metrics.k8s.io/v1beta1'
  kind?: 'PodMetricsList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** List of pod metrics. */
  items: PodMetrics[]
}
