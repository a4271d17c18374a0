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

/** A Debian package that files were taken from. */
export interface PayloadPackage {
  name: string
  /** With Debian's revision, e.g. `1.7.24~ds1-6+deb13u1`. */
  version: string
  /** The Debian release, such as `trixie`. Its security updates have the same name here. */
  suite: string
  architecture: string
  /** The hash of the package file, as apt verified it. */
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
