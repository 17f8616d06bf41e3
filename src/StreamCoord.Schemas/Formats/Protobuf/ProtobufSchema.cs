using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>A Protobuf schema, given as the text of a .proto file or as a FileDescriptorProto in base64.</summary>
internal sealed class ProtobufSchema : ParsedSchema
{
    private readonly SchemaSource _source;
    private readonly ProtoFile _file;
    private readonly SymbolTable _symbols;

    // Computed on first use. Threads that race compute the same text.
    private string? _normalized;
    private string? _serialized;

    public ProtobufSchema(SchemaSource source)
    {
        (_file, _symbols) = Load(source);
        if (_file.IsFromDescriptor)
        {
            // A descriptor can say things that text cannot. The stored text decides, now as after a restart.
            (_file, _symbols) = Load(source with { Text = new ProtoPrinter(_file).Print(), IsAsWritten = false });
        }

        _source = source with { Text = new ProtoPrinter(_file).Print(), IsAsWritten = false };
        FieldNames = [.. _file.Messages.Take(1).SelectMany(message => message.Fields).Select(member => member.Name)];
    }

    public override string Canonical => _source.Text;

    public override string Normalized => _normalized ??= new ProtoPrinter(_file, normalizes: true).Print();

    public override string? Name => _file.Messages is [var first, ..] ? first.FullName : null;

    public override IReadOnlyList<string> FieldNames { get; }

    internal ProtoFile File => _file;

    internal SymbolTable Symbols => _symbols;

    public override string? Format(string format) =>
        format.ToLowerInvariant() switch
        {
            "serialized" => _serialized ??= Serialize(),
            "ignore_extensions" => new ProtoPrinter(_file, omitsExtensions: true).Print(),
            _ => null,
        };

    public override IReadOnlyList<string> FindProblemsReading(ParsedSchema writer, bool isLenient = false)
    {
        var other = writer as ProtobufSchema ?? throw new SchemaException("A Protobuf schema can be compared only with a Protobuf schema.");
        var comparison = new ProtobufCompatibility(new Limits(_source.DepthMax));
        comparison.Add(_file, other._file);
        foreach (var (path, imported) in _symbols.Files)
        {
            if (other._symbols.Files.TryGetValue(path, out var written))
            {
                comparison.Add(imported, written);
            }
        }

        return comparison.FindProblems();
    }

    public override IReadOnlyList<SchemaTags> FindTags() => ProtobufTags.Find(_file);

    public override string EditTags(IReadOnlyList<SchemaTags> add, IReadOnlyList<SchemaTags> remove)
    {
        var copy = Load(_source).File;
        ProtobufTags.Edit(copy, add, remove);
        return new ProtoPrinter(copy).Print();
    }

    public override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json) => Decode(payload, json, JsonStyle.Standard);

    internal override JsonNode? CreateSample() => _file.Messages is [var first, ..] ? new ProtobufSample().Of(first) : null;

    internal override IEnumerable<string> ListMembers(string? messageName) =>
        FindMessage(messageName)?.Fields.Select(member => member.JsonName) ?? [];

    internal override FieldQuery? Resolve(FieldQuery query, string? messageName) =>
        FindMessage(messageName) is { } message ? ProtobufPaths.Resolve(message, query) : null;

    internal override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json, JsonStyle style) => Decode(payload, json, style, null);

    internal override bool DecodeWhole(ReadOnlySpan<byte> payload, Utf8JsonWriter json, JsonStyle style)
    {
        List<byte> unknown = [];
        Decode(payload, json, style, null, unknown);
        return unknown.Count == 0;
    }

    internal override void DecodeMembers(ReadOnlySpan<byte> payload, Utf8JsonWriter json, string[] members) =>
        Decode(payload, json, JsonStyle.Searched, members);

    private void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json, JsonStyle style, string[]? members, List<byte>? unknown = null)
    {
        var (message, start) = MessageIndexes.Read(_file, payload);
        try
        {
            new ProtobufDecoder(payload, _symbols, json, _source.DepthMax, style, unknown)
            {
                Skipped = members is null ? 0 : ProtobufDecoder.AllBut(message, members),
            }.WriteMessage(message, [Slot.Root(start, payload.Length)], 1);
        }
        catch (Exception e) when (IsRefusedByLibrary(e))
        {
            throw new SchemaException($"The record cannot be decoded as '{message.FullName}': {e.Message}", e);
        }
    }

    public override void Encode(JsonElement value, IBufferWriter<byte> payload, string? messageName = null)
    {
        string name = messageName ?? Name ?? throw new SchemaException("The schema has no message. Use a schema that defines one.");
        var message =
            _symbols.Resolve(name, messageName is null ? "" : _file.FullName, new Limits(_source.DepthMax), node => node.File == _file)
                as ProtoMessage
            ?? throw new SchemaException($"The schema has no message '{name}'. Use the name of one of its messages.");
        var writer = new WireWriter();
        MessageIndexes.Write(message, writer);
        try
        {
            new ProtobufEncoder(_symbols, writer, _source.DepthMax).WriteMessage(message, value, 1);
        }
        catch (Exception e) when (IsRefusedByLibrary(e))
        {
            throw new SchemaException($"The value cannot be encoded as '{message.FullName}': {e.Message}", e);
        }

        payload.Write(writer.Written);
    }

    internal override (string? Name, int SizeBytes) ReadName(ReadOnlySpan<byte> payload)
    {
        var (message, sizeBytes) = MessageIndexes.Read(_file, payload);
        return (message.FullName, sizeBytes);
    }

    // How Google.Protobuf and System.Text.Json report invalid bytes, timestamps, surrogates and depth.
    private static bool IsRefusedByLibrary(Exception e) =>
        e
            is InvalidProtocolBufferException
                or InvalidJsonException
                or InvalidOperationException
                or ArgumentException
                or FormatException
                or OverflowException
                or JsonException;

    private static (ProtoFile File, SymbolTable Symbols) Load(SchemaSource source)
    {
        var symbols = new SymbolTable(BuiltInFiles.Symbols);
        var limits = new Limits(source.DepthMax);
        foreach (var (name, text) in source.References.Where(reference => !BuiltInFiles.IsFixed(reference.Name)))
        {
            try
            {
                var imported = Read(text, source.DepthMax);
                imported.Name = name;
                new Linker(imported, symbols, limits, isStrict: false).Link();
                symbols.Files[name] = imported;
            }
            catch (SchemaException e)
            {
                throw new SchemaException($"In the reference '{name}': {e.Message}", e);
            }
        }

        var root = Read(source.Text, source.DepthMax);
        root.KeepsOrder = source.IsAsWritten || source.Text.StartsWith(ProtoPrinter.OrderMark, StringComparison.Ordinal);
        new Linker(root, symbols, limits, source.IsStrict).Link();
        return (root, symbols);
    }

    private static ProtoFile Read(string text, int depthMax)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            throw new SchemaException("The schema is empty. Send the text of a .proto file or a descriptor in base64.");
        }

        // Every statement of a .proto file has a semicolon or a brace, which base64 does not have.
        if (!Base64.IsValid(text.AsSpan()))
        {
            return ProtoParser.Parse(text, depthMax);
        }

        try
        {
            return DescriptorReader.Read(FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(text)));
        }
        catch (Exception e) when (IsRefusedByLibrary(e))
        {
            throw new SchemaException($"The schema is neither a .proto file nor a FileDescriptorProto in base64: {e.Message}", e);
        }
    }

    private ProtoMessage? FindMessage(string? fullName) => _symbols.Find(fullName ?? Name ?? "") as ProtoMessage;

    private string Serialize()
    {
        try
        {
            return DescriptorWriter.Write(_file).ToByteString().ToBase64();
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new SchemaException($"The schema's options cannot be written to a descriptor: {e.Message}", e);
        }
    }
}
