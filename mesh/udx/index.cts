// CommonJS, since hyperdht does `const UDX = require('udx-native')`: the class itself is what it must get.
import interfaces = require('./network-interfaces.ts')
import socket = require('./socket.ts')
import stream = require('./stream.ts')
import udx = require('./udx.ts')

export = Object.assign(udx.UDX, {
  UDXSocket: socket.UDXSocket,
  UDXStream: stream.UDXStream,
  NetworkInterfaces: interfaces.NetworkInterfaces,
})
