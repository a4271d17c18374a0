/** The fields of the responses in volume/model/rpc.ts that the view reads. */

export interface VolumeBackups {
  volumes: { claim: string; node?: string; lastBackup?: string }[]
  backups: { id: string; time: string; consistency: string; sizeBytes: number; destination: string }[]
  problems: string[]
}

export interface TransferUpdate {
  progress?: { claim: string; step: string; doneBytes?: number; totalBytes?: number }
  outcome?: { claim: string; destination?: string; backup?: { consistency: string }; problem?: string }
}
