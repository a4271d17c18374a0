import type { Health } from '../model/backup.ts'
import type { RepositoryFiles } from '../restic/files.ts'

/** The repositories in one destination, as any node may use them: it can read and append, but not change or remove. */
export interface BackupStore {
  /** The address, preceded by the node's name if it is a folder. */
  readonly name: string
  /** All repositories, or those of one PVC (NAMESPACE/NAME). */
  repositories(claim?: string): Promise<string[]>
  /** Creates the repository if it does not exist, and repairs it if it is damaged. */
  prepare(repository: string): Promise<void>
  files(repository: string): RepositoryFiles
  /** Applies the cluster's retention after a backup. */
  maintain(repository: string): Promise<void>
  /** What earlier checks have found. */
  health(repository: string): Promise<Health>
  /** Reads all data of the repository now. */
  verify(repository: string): Promise<Health>
  /** The encrypted passwords for the recovery key with this fingerprint, in base64 by the ID of their key set. */
  passwordFiles(fingerprint: string): Promise<Record<string, string>>
}
