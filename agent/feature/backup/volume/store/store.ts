import type { RepositoryFiles } from '../restic/files.ts'

/** The repositories in one destination, as any node may use them: it can read and append, but not change or remove. */
export interface BackupStore {
  /** The address, preceded by the node's name if it is a folder. */
  readonly name: string
  /** All repositories, or those of one PVC (NAMESPACE/NAME). */
  repositories(claim?: string): Promise<string[]>
  /** Creates the repository if it does not exist. */
  prepare(repository: string): Promise<void>
  files(repository: string): RepositoryFiles
  /** Applies the cluster's retention after a backup, and checks a sample of the data once a week. */
  maintain(repository: string): Promise<void>
}
