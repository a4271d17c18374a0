-- Reading paths, certificates and body sizes.

local function decode(text)
  return (text:gsub('%%(%x%x)', function(code) return string.char(tonumber(code, 16)) end))
end

local function has_dots(path) return (path .. '/'):find('/%.%.?/') end

-- Sets txn.path, unless the path is malformed or leads above the root.
core.register_action('read-path', { 'http-req' }, function(txn)
  local raw = txn.sf:path()
  if raw:gsub('%%%x%x', ''):find('%', 1, true) or raw:find('%00', 1, true) then return end
  local decoded = decode(raw)
  local path = decoded:gsub('//+', '/')
  if has_dots(path) then
    txn:set_var('txn.unresolved', path)
    -- Servers disagree on which segment ".." removes if there are empty segments, or some separators or dots are encoded.
    local is_mixed = raw:find('%%2[fF]') and has_dots(raw:gsub('%%2[eE]', '.')) or raw:find('%%2[eE]') and has_dots(raw)
    if is_mixed or decoded ~= path then txn:set_var('txn.ambiguous', true) end
    local kept = {}
    for segment in path:gmatch('/([^/]*)') do
      if segment == '..' then
        if not table.remove(kept) then return end
      elseif segment ~= '.' then
        kept[#kept + 1] = segment
      end
    end
    if path:find('/%.%.?$') then kept[#kept + 1] = '' end
    path = '/' .. table.concat(kept, '/')
  end
  txn:set_var('txn.path', path)
end)

local unsafe = {
  path = '[%c "#%%<>?\\^`{|}\128-\255]',
  query = '[%c "#%%<>?\\^`{|}&+;\128-\255]',
  target = '[%c \128-\255]',
}

core.register_converters('escape', function(text, place)
  return (text:gsub(unsafe[place], function(byte) return ('%%%02X'):format(byte:byte()) end))
end)

core.register_converters('normalize', function(path)
  return (path:gsub('//+', '/'):gsub('%%%x%x', function(code) return decode(code):match('[%w._~-]') or code:upper() end))
end)

core.register_converters('pem', function(base64)
  local lines = { '-----BEGIN CERTIFICATE-----' }
  for at = 1, #base64, 64 do lines[#lines + 1] = base64:sub(at, at + 63) end
  return table.concat(lines, '\n') .. '\n-----END CERTIFICATE-----\n'
end)

-- Counts the DER certificates of a chain, except those whose signature ends like that of a trusted one.
core.register_converters('intermediates', function(hex, trusted)
  local chain = decode(hex:gsub('..', '%%%0'))
  local count, at = 0, 1
  while at < #chain do
    local length, start = chain:byte(at + 1), at + 2
    if length > 128 then length, start = string.unpack('>I' .. (length - 128), chain, start) end
    at = start + length
    local ending = hex:sub(2 * at - 33, 2 * at - 2)
    if not trusted:find(ending, 1, true) then count = count + 1 end
  end
  -- A chain that HAProxy has cut off counts as too long.
  return at == #chain + 1 and count or math.maxinteger
end)

-- Counts a request body that has no Content-Length. Other bodies and all responses do not pass through Lua.
local BodyLimit = { id = 'body limit', flags = filter.FLT_CFG_FL_HTX }
BodyLimit.__index = BodyLimit

function BodyLimit:new() return setmetatable({}, BodyLimit) end

function BodyLimit:http_headers(txn, message)
  if message:is_resp() then
    -- After a protocol switch, the client's bytes are not a body.
    self.is_tunnel = txn.f:status() == 101
    return
  end
  self.left = txn:get_var('txn.body_limit')
  if not self.left or message:eom() and txn.f:req_body_len() <= self.left then return end
  filter.register_data_filter(self, message.channel)
end

function BodyLimit:http_payload(txn, message)
  if self.is_tunnel then return end
  if self.left < 0 then return 0 end
  self.left = self.left - #(message:body() or '')
  if self.left >= 0 then return end
  -- txn:done leaves by an error whose value HAProxy 3.0 would take as the number of bytes to forward.
  pcall(txn.done, txn, { status = 413 })
  return 0
end

core.register_filter('body-limit', BodyLimit, function(class) return class end)
