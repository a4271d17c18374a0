import { basename, isAbsolute, resolve } from 'node:path'
import { eachOrCommas, flag, listFlag, refuse } from '../../framework/flags.ts'

/** What a RuntimeClass can name as its `handler`. */
export interface RuntimeHandler {
  name: string
  /** A containerd shim, or a program with runc's command line. */
  program: string
  /** containerd's name for a shim, such as `io.containerd.runsc.v1`. */
  shimType?: string
}

export const defaultProviderDirectory = '/usr/local/bin'

const absolutePath = (text: string, flag: string): string =>
  isAbsolute(text) ? resolve(text) : refuse(flag, text, 'a path that begins with /')

function parseHandler(text: string, flag: string): RuntimeHandler {
  const [, name, program] = /^([a-z0-9][a-z0-9-]*)=(\/.+)$/.exec(text.trim()) ?? []
  if (!name || !program) return refuse(flag, text, 'NAME=PATH, such as nvidia=/usr/bin/nvidia-container-runtime')
  const shim = /^containerd-shim-([\w-]+)-(v\d)$/.exec(basename(program))
  return { name, program, shimType: shim ? `io.containerd.${shim[1]}.${shim[2]}` : undefined }
}

export const runtimeFlags = {
  runtimeHandlers: listFlag('--runtime-handler <handler...>', {
    help: 'additional handlers for RuntimeClasses, as NAME=PATH of an OCI runtime or a containerd shim',
    defaultHelp: 'none',
    uninstall: 'uses',
    parse(texts, flag) {
      const handlers = eachOrCommas(parseHandler)(texts, flag)
      const names = ['runc', ...handlers.map(({ name }) => name)]
      const repeated = names.find((name, index) => names.indexOf(name) < index)
      return repeated ? refuse(flag, repeated, 'a different name for each handler, other than runc') : handlers
    },
  }),
  sharedCniDirectory: flag('--cni-conf-dir <path>', {
    help: 'directory of the CNI configuration; set it to /etc/cni/net.d for CNI add-ons',
    defaultHelp: 'network/cni in the data directory',
    uninstall: 'uses',
    parse: absolutePath,
  }),
  credentialProviderConfig: flag('--image-credential-provider-config <file>', {
    help: "a kubelet's CredentialProviderConfig, for registries with short-lived credentials",
    defaultHelp: 'none',
    parse: absolutePath,
  }),
  credentialProviderDirectory: flag('--image-credential-provider-bin-dir <path>', {
    help: "directory with the credential providers' programs",
    defaultHelp: defaultProviderDirectory,
    parse: absolutePath,
  }),
}
