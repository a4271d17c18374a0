import { flag, flagGroup, refuse } from '../../../framework/flags.ts'

export const defaultSitePort = 6442

export const autonomyFlags = flagGroup({
  sitePort: flag('--site-port <port>', {
    help: 'port of the API that keeps working in a cut-off site, on the addresses of --listen; open only if a namespace is autonomous',
    isRemote: true,
    default: `${defaultSitePort}`,
    parse: (text, name) =>
      /^[1-9]\d{0,4}$/.test(text) && Number(text) < 65_536
        ? Number(text)
        : refuse(name, text, 'a port from 1 to 65535'),
  }),
})
