/** One file of the payload. */
export interface PayloadFile {
  /** Relative to the payload's root, e.g. `bin/containerd`. */
  path: string
  sizeBytes: number
  /** Permission bits. */
  mode: number
  /** Lower-case hex. */
  sha256: string
}

/** A Debian package or Go module that files were taken from. */
export interface PayloadPackage {
  name: string
  /** With Debian's revision, e.g. `1.1.3-1`. */
  version: string
  /** The Debian release, such as `trixie`. Its security updates have the same name here. */
  suite?: string
  /** The Go module's path, for a program that was built from source. */
  module?: string
  architecture: string
  /** The hash of the package file, as apt verified it, or of a Go build's inputs. */
  sha256: string
}

/**
 * The contents of the payload. This is the archive's first file, `manifest.json`. It lists the hash of every other
 * file, so its own SHA-256 serves as the checksum of the whole payload.
 */
export interface PayloadManifest {
  format: 1
  target: string
  packages: PayloadPackage[]
  files: PayloadFile[]
}

export const manifestPath = 'manifest.json'

/** Returns undefined if the manifest is damaged or has an unknown format. */
export function parseManifest(text: string): PayloadManifest | undefined {
  try {
    const manifest = JSON.parse(text) as PayloadManifest
    return manifest.format === 1 && Array.isArray(manifest.files) ? manifest : undefined
  } catch {
    return undefined
  }
}
