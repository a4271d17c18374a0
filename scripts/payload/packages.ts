/** Where the payload's files come from: Debian packages, by suite and soname. scripts/inputs.lock has their versions. */

import type { PackageWish } from '../debian/fetch.ts'
import type { PackageName } from '../debian/package.ts'

export interface PackagePin extends PackageWish {
  /** An SPDX expression for the main licence of the bundled files. The package's copyright file has the details. */
  licence: string
  /** Path in the payload -> path in the package; `{triplet}` stands for the target's library folder, `{loader}` for its loader. */
  files: Record<string, string>
  /** The package that has its copyright file, where that is another. */
  licenceIn?: string
}

/** Debian's name of each target's architecture, and of its library folder; the first glibc that there was for it. */
export const debianNames = {
  'linux-x64': {
    architecture: 'amd64',
    triplet: 'x86_64-linux-gnu',
    firstGlibc: 'GLIBC_2.2.5',
    loader: 'ld-linux-x86-64.so.2',
  },
  'linux-arm64': {
    architecture: 'arm64',
    triplet: 'aarch64-linux-gnu',
    firstGlibc: 'GLIBC_2.17',
    loader: 'ld-linux-aarch64.so.1',
  },
} as const

export type Target = keyof typeof debianNames

export const targets = Object.keys(debianNames) as Target[]
export const hostTarget = `linux-${process.arch}` as Target

const gccLicence = 'GPL-3.0-or-later WITH GCC-exception-3.1'

/**
 * The Go programs are built from source (go-pins.ts).
 * Libraries are loaded into processes that have the
 * machine's own C library, so they are of bookworm, the oldest Debian that we run on, or are changed to run there
 * (older-glibc.ts). catatonit is a static init whose `-P` is a pause that reaps orphans.
 */
export const runtimePins: readonly PackagePin[] = [
  {
    name: 'catatonit',
    suite: 'bookworm',
    licence: 'GPL-3.0-or-later AND LGPL-2.1-or-later',
    files: { 'bin/pause': 'usr/bin/catatonit' },
  },
  {
    name: 'busybox-static',
    suite: 'trixie',
    licence: 'GPL-2.0-only AND LGPL-2.1-or-later',
    files: { 'bin/busybox': 'usr/bin/busybox' },
  },
  library('libseccomp2', 'LGPL-2.1-only', 'libseccomp.so.2'),
  library('libmnl0', 'LGPL-2.1-or-later', 'libmnl.so.0'),
  library('libgmp10', 'LGPL-3.0-or-later OR GPL-2.0-or-later', 'libgmp.so.10'),
  library('libjansson4', 'MIT', 'libjansson.so.4'),
  library('libxtables12', 'GPL-2.0-only', 'libxtables.so.12'),
  // bookworm's nftables 1.0.6 crashes on sets that 1.1.2 and later wrote (kubernetes#136786).
  { name: 'nftables', suite: 'trixie', licence: 'GPL-2.0-only', files: { 'bin/nft': 'usr/sbin/nft' } },
  trixieLibrary('libnftables1', 'GPL-2.0-only', 'libnftables.so.1'),
  trixieLibrary('libnftnl11', 'GPL-2.0-or-later', 'libnftnl.so.11'),
  // nft is linked with these for its interactive mode.
  trixieLibrary('libedit2', 'BSD-3-Clause', 'libedit.so.2'),
  trixieLibrary('libtinfo6', 'X11', 'libtinfo.so.6'),
  trixieLibrary('libbsd0', 'BSD-3-Clause', 'libbsd.so.0'),
  trixieLibrary('libmd0', 'BSD-3-Clause', 'libmd.so.0'),
  {
    // The packages' copyright files refer to these texts.
    name: 'base-files',
    suite: 'bookworm',
    licence: 'GPL-2.0-or-later',
    files: Object.fromEntries(
      ['Apache-2.0', 'GPL-2', 'GPL-3', 'LGPL-2', 'LGPL-2.1', 'LGPL-3', 'MPL-2.0'].map((licence) => [
        `licences/common/${licence}`,
        `usr/share/common-licenses/${licence}`,
      ]),
    ),
  },
]

/** HAProxy with all that it loads, of one release and unchanged. They go into an archive of their own. */
export const proxyPins: readonly PackagePin[] = [
  { name: 'haproxy', suite: 'trixie', licence: 'GPL-2.0-or-later', files: { 'bin/haproxy': 'usr/sbin/haproxy' } },
  {
    name: 'libc6',
    suite: 'trixie',
    licence: 'LGPL-2.1-or-later',
    // The loader's name is what ps and ss call the process.
    files: { ...libraryFiles(['libc.so.6', 'libm.so.6']), 'bin/skein-proxy': 'usr/lib/{triplet}/{loader}' },
  },
  trixieLibrary('libcrypt1', 'LGPL-2.1-or-later', 'libcrypt.so.1'),
  trixieLibrary('libssl3t64', 'Apache-2.0', 'libssl.so.3', 'libcrypto.so.3'),
  trixieLibrary('liblua5.4-0', 'MIT', 'liblua5.4.so.0'),
  trixieLibrary('libpcre2-8-0', 'BSD-3-Clause', 'libpcre2-8.so.0'),
  trixieLibrary('libjemalloc2', 'BSD-2-Clause', 'libjemalloc.so.2'),
  trixieLibrary('libopentracing-c-wrapper0t64', 'Apache-2.0', 'libopentracing-c-wrapper.so.0'),
  trixieLibrary('libopentracing1', 'Apache-2.0', 'libopentracing.so.1'),
  trixieLibrary('zlib1g', 'Zlib', 'libz.so.1'),
  trixieLibrary('libzstd1', 'BSD-3-Clause OR GPL-2.0-only', 'libzstd.so.1'),
  { ...trixieLibrary('libstdc++6', gccLicence, 'libstdc++.so.6'), licenceIn: 'gcc-14-base' },
  { ...trixieLibrary('libgcc-s1', gccLicence, 'libgcc_s.so.1'), licenceIn: 'gcc-14-base' },
  trixieLibrary('gcc-14-base', gccLicence),
]

/** e2fsprogs and btrfs-progs for volume images. Their archive also gets `filesystemSharedPins`. */
export const filesystemPins: readonly PackagePin[] = [
  {
    name: 'e2fsprogs',
    suite: 'trixie',
    licence: 'GPL-2.0-only',
    files: {
      'bin/mke2fs': 'usr/sbin/mke2fs',
      'bin/resize2fs': 'usr/sbin/resize2fs',
      'bin/e2fsck': 'usr/sbin/e2fsck',
      'mke2fs.conf': 'etc/mke2fs.conf',
    },
  },
  trixieLibrary('libext2fs2t64', 'LGPL-2.0-only', 'libext2fs.so.2', 'libe2p.so.2'),
  trixieLibrary('libcom-err2', 'MIT', 'libcom_err.so.2'),
  {
    name: 'btrfs-progs',
    suite: 'trixie',
    licence: 'GPL-2.0-only',
    files: {
      'bin/btrfs': 'usr/bin/btrfs',
      'bin/btrfstune': 'usr/bin/btrfstune',
      'bin/mkfs.btrfs': 'usr/sbin/mkfs.btrfs',
    },
  },
  trixieLibrary('libblkid1', 'LGPL-2.1-or-later', 'libblkid.so.1'),
  trixieLibrary('libuuid1', 'BSD-3-Clause', 'libuuid.so.1'),
  trixieLibrary('libudev1', 'LGPL-2.1-or-later', 'libudev.so.1'),
  trixieLibrary('libcap2', 'BSD-3-Clause OR GPL-2.0-only', 'libcap.so.2'),
  trixieLibrary('liblzo2-2', 'GPL-2.0-or-later', 'liblzo2.so.2'),
]

/** Packages that are fetched for the proxy. */
export const filesystemSharedPins: readonly PackagePin[] = proxyPins.flatMap((pin) => {
  if (pin.name !== 'libc6') return ['zlib1g', 'libzstd1'].includes(pin.name) ? pin : []
  return { ...pin, files: { ...libraryFiles(['libc.so.6']), 'bin/skein-fs': 'usr/lib/{triplet}/{loader}' } }
})

/** BIRD for BGP. Debian links it with libssh, which needs Kerberos. Its archive also gets `birdSharedPins`. */
export const birdPins: readonly PackagePin[] = [
  { name: 'bird2', suite: 'trixie', licence: 'GPL-2.0-or-later', files: { 'bin/bird': 'usr/sbin/bird' } },
  trixieLibrary('libssh-4', 'LGPL-2.1-or-later', 'libssh.so.4'),
  trixieLibrary('libgssapi-krb5-2', 'MIT', 'libgssapi_krb5.so.2'),
  trixieLibrary('libkrb5-3', 'MIT', 'libkrb5.so.3'),
  trixieLibrary('libk5crypto3', 'MIT', 'libk5crypto.so.3'),
  trixieLibrary('libkrb5support0', 'MIT', 'libkrb5support.so.0'),
  trixieLibrary('libkeyutils1', 'LGPL-2.0-or-later', 'libkeyutils.so.1'),
]

const birdSharedFiles: Record<string, PackagePin['files']> = {
  libc6: { ...libraryFiles(['libc.so.6', 'libresolv.so.2']), 'bin/skein-bgp': 'usr/lib/{triplet}/{loader}' },
  libssl3t64: libraryFiles(['libcrypto.so.3']),
  zlib1g: libraryFiles(['libz.so.1']),
  libzstd1: libraryFiles(['libzstd.so.1']),
  'libcom-err2': libraryFiles(['libcom_err.so.2']),
}

/** Packages that are fetched for other programs. */
export const birdSharedPins: readonly PackagePin[] = [...proxyPins, ...filesystemPins].flatMap((pin) => {
  const files = birdSharedFiles[pin.name]
  return files ? { ...pin, files } : []
})

/** NFS-Ganesha for shared volumes, with the libraries that Debian links it with. Its image also gets `fileServerSharedPins`. */
export const fileServerPins: readonly PackagePin[] = [
  {
    name: 'nfs-ganesha',
    suite: 'trixie',
    licence: 'LGPL-3.0-or-later',
    files: {
      'bin/ganesha.nfsd': 'usr/bin/ganesha.nfsd',
      'lib/libganesha_nfsd.so.6.5': 'usr/lib/ganesha/libganesha_nfsd.so.6.5',
    },
  },
  {
    name: 'nfs-ganesha-vfs',
    suite: 'trixie',
    licence: 'LGPL-3.0-or-later',
    files: { 'lib/libfsalvfs.so': 'usr/lib/{triplet}/ganesha/libfsalvfs.so' },
  },
  trixieLibrary('libntirpc6.3', 'BSD-3-Clause', 'libntirpc.so.6.3'),
  trixieLibrary('liburcu8t64', 'LGPL-2.1-or-later', 'liburcu-bp.so.8'),
  trixieLibrary('libacl1', 'LGPL-2.0-or-later', 'libacl.so.1'),
  trixieLibrary('libnfsidmap1', 'BSD-3-Clause', 'libnfsidmap.so.1'),
  trixieLibrary('libwbclient0', 'LGPL-3.0-or-later', 'libwbclient.so.0'),
  trixieLibrary('libdbus-1-3', 'GPL-2.0-or-later OR AFL-2.1', 'libdbus-1.so.3'),
  trixieLibrary('libsystemd0', 'LGPL-2.1-or-later', 'libsystemd.so.0'),
]

export const packagePins: readonly PackagePin[] = [
  ...runtimePins,
  ...proxyPins,
  ...filesystemPins,
  ...birdPins,
  ...fileServerPins,
]

const fileServerSharedNames = [
  'busybox-static',
  'libgcc-s1',
  'libbsd0',
  'libmd0',
  'libblkid1',
  'libuuid1',
  'libcap2',
  'libgssapi-krb5-2',
  'libkrb5-3',
  'libk5crypto3',
  'libkrb5support0',
  'libcom-err2',
  'libkeyutils1',
]

/** Packages that are fetched for other programs. */
export const fileServerSharedPins: readonly PackagePin[] = packagePins.flatMap((pin) => {
  if (pin.name !== 'libc6') return fileServerSharedNames.includes(pin.name) ? pin : []
  const libraries = libraryFiles(['libc.so.6', 'libm.so.6', 'libresolv.so.2'])
  return { ...pin, files: { ...libraries, 'bin/skein-nfs': 'usr/lib/{triplet}/{loader}' } }
})

export function payloadPackages(target: Target): PackageName[] {
  return packagePins.map(({ name, suite }) => ({ name, suite, architecture: debianNames[target].architecture }))
}

function libraryFiles(sonames: string[]): Record<string, string> {
  return Object.fromEntries(sonames.map((soname) => [`lib/${soname}`, `usr/lib/{triplet}/${soname}`]))
}

function trixieLibrary(name: string, licence: string, ...sonames: string[]): PackagePin {
  return { name, suite: 'trixie', licence, files: libraryFiles(sonames) }
}

function library(name: string, licence: string, soname: string): PackagePin {
  return { name, suite: 'bookworm', licence, files: libraryFiles([soname]) }
}
