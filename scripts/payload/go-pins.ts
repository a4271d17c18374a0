/**
 * The programs that are built from their Go modules, because no stable Debian release has supported versions that
 * were compiled with a supported Go. `go/NAME/go.mod` pins the version, and `go.sum` pins the hash of every module.
 */

import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'

export interface GoPin {
  name: string
  module: string
  /** An SPDX expression for the main module. The build collects the licence texts of all modules. */
  licence: string
  /** The programs' folder in the payload, if it is not `bin`. */
  folder?: string
  programs: { name: string; path: string; tags: string[] }[]
  /** A variable that the linker sets to the version. */
  versionVariable?: string
  /** Further variables for the linker to set, by their full names. */
  variables?: Record<string, string>
  /** The programs are built from the Go files beside go.mod, which call the module. */
  hasOwnMain?: boolean
  /** Contains C code and links libseccomp. */
  usesC?: boolean
}

const commonTags = ['urfave_cli_no_docs', 'osusergo', 'netgo']

/** What a node needs to run pods. The largest program is first. */
export const runtimeGoPins: readonly GoPin[] = [
  {
    name: 'containerd',
    module: 'github.com/containerd/containerd/v2',
    licence: 'Apache-2.0',
    versionVariable: 'version.Version',
    programs: [
      {
        name: 'containerd',
        path: '/cmd/containerd',
        tags: [...commonTags, 'no_btrfs', 'no_devmapper', 'no_zfs', 'no_tracing', 'no_rdt', 'nri_no_wasm'],
      },
      { name: 'containerd-shim-runc-v2', path: '/cmd/containerd-shim-runc-v2', tags: [...commonTags, 'no_grpc'] },
    ],
  },
  {
    name: 'runc',
    module: 'github.com/opencontainers/runc',
    licence: 'Apache-2.0',
    usesC: true,
    programs: [{ name: 'runc', path: '', tags: [...commonTags, 'seccomp', 'runc_nocriu', 'godbus_no_tcp'] }],
  },
  {
    name: 'containernetworking-plugins',
    module: 'github.com/containernetworking/plugins',
    licence: 'Apache-2.0',
    folder: 'cni',
    versionVariable: 'pkg/utils/buildversion.BuildVersion',
    programs: ['meta/bandwidth', 'ipam/host-local', 'main/loopback', 'main/ptp'].map((path) => ({
      name: basename(path),
      path: `/plugins/${path}`,
      tags: commonTags,
    })),
  },
]

/** restic backs up volumes. It goes into an archive of its own. */
export const resticPin: GoPin = {
  name: 'restic',
  module: 'github.com/restic/restic',
  licence: 'BSD-2-Clause',
  programs: [
    { name: 'restic', path: '/cmd/restic', tags: ['osusergo', 'netgo', 'grpcnotrace', 'disable_grpc_modules'] },
  ],
}

/** The Go programs in the payload. */
export const goPins: readonly GoPin[] = [...runtimeGoPins, resticPin]

export const moduleFolder = ({ name }: Pick<GoPin, 'name'>): string => join(import.meta.dir, 'go', name)

/** The version in go.mod, without its `v`. */
export function pinnedVersion(pin: Pick<GoPin, 'name' | 'module'>): string {
  const words = readFileSync(join(moduleFolder(pin), 'go.mod'), 'utf8').split(/\s+/)
  return words.find((word, index) => words[index - 1] === pin.module && /^v\d/.test(word))!.slice(1)
}

export const helmModule = 'helm.sh/helm/v4'

/** Kubernetes 1.N publishes its modules as 0.N. */
export const clientVersions = {
  kubectl: pinnedVersion({ name: 'clients', module: 'k8s.io/kubectl' }).replace(/^0/, '1'),
  helm: pinnedVersion({ name: 'clients', module: helmModule }),
}

const kubectlVersion = {
  gitVersion: `v${clientVersions.kubectl}`,
  gitMajor: '1',
  gitMinor: clientVersions.kubectl.split('.')[1]!,
  gitCommit: '',
}

/** kubectl and Helm, linked into one program. */
export const clientsPin: GoPin = {
  name: 'clients',
  module: 'k8s.io/kubectl',
  licence: 'Apache-2.0',
  hasOwnMain: true,
  programs: [{ name: 'kubectl', path: '', tags: ['osusergo', 'netgo', 'grpcnotrace'] }],
  variables: Object.fromEntries([
    ['helm.sh/helm/v4/internal/version.version', `v${clientVersions.helm}`],
    ...['k8s.io/component-base/version', 'k8s.io/client-go/pkg/version'].flatMap((path) =>
      Object.entries(kubectlVersion).map(([variable, value]) => [`${path}.${variable}`, value]),
    ),
  ]),
}
