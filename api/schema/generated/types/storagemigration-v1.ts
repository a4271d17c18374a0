// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { Condition, GroupResource, ListMeta, ObjectMeta } from './meta-v1.ts'

/** StorageVersionMigration represents a migration of stored data to the latest storage version. */
export interface StorageVersionMigration {
  apiVersion?: 'storagemigration.k8s.io/v1'
  kind?: 'StorageVersionMigration'
  /** Standard object metadata. */
  metadata?: ObjectMeta
  /** Specification of the migration. */
  spec?: StorageVersionMigrationSpec
  /** Status of the migration. */
  status?: StorageVersionMigrationStatus
}

/** StorageVersionMigrationList is a collection of storage version migrations. */
export interface StorageVersionMigrationList {
  apiVersion?: 'storagemigration.k8s.io/v1'
  kind?: 'StorageVersionMigrationList'
  /** Standard list metadata More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata */
  metadata?: ListMeta
  /** Items is the list of StorageVersionMigration */
  items: StorageVersionMigration[]
}

/** Spec of the storage version migration. */
export interface StorageVersionMigrationSpec {
  /** The resource that is being migrated. */
  resource: GroupResource
}

/** Status of the storage version migration. */
export interface StorageVersionMigrationStatus {
  /** The latest available observations of the migration's current state. */
  conditions?: Condition[]
  /** ResourceVersion to compare with the GC cache for performing the migration. */
  resourceVersion?: string
}
