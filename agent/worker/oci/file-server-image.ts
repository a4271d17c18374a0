import { embeddedFileServer } from '../../payload/embedded.ts'
import { builtInImage, embeddedLayer } from './built-in-image.ts'
import type { ServedImage } from './registry.ts'

/**
 * NFS-Ganesha, for shared volumes. It exports /export as /SERVER_ID, keeps its recovery records in /state, and reads the variables
 * SERVER_ID, EXPORT_ID, ADDRESS and PORT. Each node serves the image from its own executable.
 */
export const fileServerImageName = 'skein.local/file-server:1'

/** It is part of the image, so that it always suits the bundled version of Ganesha. */
const start = `set -eu
/bin/busybox cat > /tmp/ganesha.conf <<END
NFS_CORE_PARAM {
  Protocols = 4;
  Bind_Addr = $ADDRESS;
  NFS_Port = $PORT;
  Enable_UDP = false;
  Enable_NLM = false;
  Enable_RQUOTA = false;
  Enable_NFS_Stats = false;
  Plugins_Dir = /lib;
  Enable_malloc_trim = true;
  Malloc_trim_MinThreshold = 32;
  # A lock stays reserved for a waiter that has given up, for 5 s more than a lease, until this check finds it.
  Blocked_Lock_Poller_Interval = 1;
  # The flag needs CAP_SYS_RESOURCE.
  Allow_Set_Io_Flusher_Fail = true;
}
NFSV4 {
  Minor_Versions = 1, 2;
  # Clients reclaim their locks only from a server with the same scope.
  Server_Scope = "$SERVER_ID";
  Server_Owner = "$SERVER_ID";
  # Ganesha checks every half lease whether all clients have reclaimed, and then ends the grace period.
  Lease_Lifetime = 10;
  Grace_Period = 20;
  RecoveryBackend = fs;
  RecoveryRoot = /state;
  Only_Numeric_Owners = true;
  UseGetpwnam = true;
}
# A cached file takes 2 kB, and by default 100,000 stay cached.
MDCACHE { Entries_HWMark = 8000; Chunks_HWMark = 50; Chunks_LWMark = 50; }
NFS_KRB5 { Active_krb5 = false; }
DIRECTORY_SERVICES { DomainName = skein.local; Idmapping_Active = false; }
LOG { COMPONENTS { DBUS = FATAL; IDMAPPER = CRIT; } }
EXPORT {
  Export_Id = \${EXPORT_ID:-1};
  Path = /export;
  Pseudo = "/$SERVER_ID";
  Protocols = 4;
  Transports = TCP;
  Access_Type = RW;
  SecType = sys;
  PrivilegedPort = true;
  Squash = No_Root_Squash;
  Disable_ACL = true;
  FSAL { Name = VFS; }
}
END
export MALLOC_ARENA_MAX=2
exec /bin/skein-nfs --library-path /lib --preload /lib/ganesha-fixes.so /bin/ganesha.nfsd \\
  -F -x -f /tmp/ganesha.conf -p /tmp/ganesha.pid -L STDERR
`

/**
 * Ganesha needs these two entries. They name no connection-oriented transport, because Ganesha would use that to replace
 * the NFS registration in the host's rpcbind.
 */
const netconfig = 'udp tpi_clts v inet udp - -\ntcp tpi_clts v inet tcp - -\n'

export function fileServerImage(): ServedImage {
  const layer = embeddedFileServer()
  if (!layer)
    throw new Error('this executable was built without the file server: run scripts/build without SKEIN_PAYLOAD')
  const file = (path: string, text: string) => ({ path, mode: 0o644, content: Buffer.from(text) })
  const files = [
    file('start', start),
    file('etc/netconfig', netconfig),
    { ...file('etc/mtab', ''), linkTarget: '/proc/self/mounts' },
    // Ganesha supports locks only if it can test them in /tmp, and the root directory is read-only.
    { ...file('tmp', ''), linkTarget: '/dev/shm' },
  ]
  return builtInImage(fileServerImageName, { Entrypoint: ['/bin/busybox', 'sh', '/start'] }, files, [
    embeddedLayer(layer),
  ])
}
