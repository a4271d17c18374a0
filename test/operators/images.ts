import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { type ImageDescription, writeImageArchive } from '../fixtures/images/archive.ts'
import { run } from '../fixtures/images/packages.ts'
import { copyLibraries, unpack } from '../fixtures/images/root.ts'

export interface ProgramImage {
  name: string
  /** Lies in /bin. */
  program: string
  /** Between the program and what a pod says. */
  words?: string[]
  /** For programs that are not of one piece. */
  hasLibc?: boolean
  /** As NAME=VALUE. */
  env?: string[]
}

/** Writes an image archive into the folder `images`. `fill` creates its files below `root`. */
export function writeImage(
  images: string,
  { name, config }: Omit<ImageDescription, 'layers'>,
  fill: (root: string, scratch: string) => void,
): void {
  const scratch = mkdtempSync(join(tmpdir(), 'skein-operator-'))
  try {
    const root = join(scratch, 'root')
    mkdirSync(root)
    fill(root, scratch)
    // The programs do not run as root, and the umask may be strict.
    run(['chmod', '-R', 'a+rX', root])
    const file = `${basename(name).replace(':', '-')}.tar`
    writeImageArchive(join(images, file), { name, layers: [root], config }, join(scratch, 'layout'))
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

/** Copies files and folders of this machine into an image. The keys are their paths in the image. */
export function copyInto(root: string, files: Record<string, string>): void {
  for (const [path, source] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    run(['cp', '-RH', source, join(root, path)])
  }
}

/** Writes an image of one program, which runs as an unprivileged user, as charts require. */
export function writeProgramImage(images: string, image: ProgramImage): void {
  const { name, program, words = [], hasLibc = false, env } = image
  const path = `/bin/${basename(program)}`
  writeImage(images, { name, config: { Entrypoint: [path, ...words], User: '1000', Env: env } }, (root, scratch) => {
    copyInto(root, { [path]: program })
    if (hasLibc) copyLibraries(unpack(scratch, 'libc', ['libc6']), root, /^(?:libc|libresolv|ld-linux.*)\.so/)
  })
}

/** Environment variables that keep the cloud SDKs from contacting a metadata service. */
export const withoutCloudMetadata = [
  'AWS_EC2_METADATA_DISABLED=true',
  'AZURE_TOKEN_CREDENTIALS=EnvironmentCredential',
  'GCE_METADATA_HOST=127.0.0.1:1',
]
