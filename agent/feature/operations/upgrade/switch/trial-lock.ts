import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'

/** Keeps a second `skein start` from taking a supervised candidate for an orphan. */
export function lockTrial(folder: string): Disposable {
  const lock = tryLockDirectory(folder)
  if (lock !== undefined) return lock
  throw new Error(
    'a node is running in this data directory, and is being upgraded or trying new settings: see skein status',
  )
}
