import { flag, flagGroup, resolvedPath, switchFlag } from '../../../framework/flags.ts'

export const registryFlags = flagGroup({
  registriesFile: flag('--private-registry <file>', {
    help: "registry mirrors, credentials and TLS settings in the format of k3s's registries.yaml",
    defaultHelp: '/etc/skein/registries.yaml',
    parse: resolvedPath,
  }),
  usesOnlyMirrors: switchFlag('--disable-default-registry-endpoint', {
    help: 'never fall back to a registry itself if registries.yaml lists it under mirrors',
    isRemote: true,
  }),
})
