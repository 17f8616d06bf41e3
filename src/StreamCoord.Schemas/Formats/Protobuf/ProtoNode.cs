namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>A declaration. A parser creates it and <see cref="Linker"/> completes it. It does not change after it is shared.</summary>
internal abstract class ProtoNode
{
    public string Name { get; set; } = "";
    public string FullName { get; set; } = "";
    public ProtoFile File { get; set; } = null!;
    public ProtoScope? Parent { get; set; }

    /// <summary>The options as written.</summary>
    public List<ProtoOption> Options { get; set; } = [];

    /// <summary>The options merged, sorted and in one spelling.</summary>
    public IReadOnlyList<ProtoOption> NormalOptions { get; set; } = [];

    /// <summary>The options as a descriptor holds them.</summary>
    public byte[]? OptionBytes { get; set; }

    public string NameInPackage => File.FullName.Length == 0 ? FullName : FullName[(File.FullName.Length + 1)..];
}

internal abstract class ProtoScope : ProtoNode
{
    /// <summary>In the order of message indexes.</summary>
    public List<ProtoMessage> Messages { get; set; } = [];
    public List<ProtoEnum> Enums { get; } = [];
    public List<ProtoField> Extensions { get; } = [];
}

/// <summary>Its name is the import path, and its full name is the package.</summary>
internal sealed class ProtoFile : ProtoScope
{
    /// <summary><c>proto2</c>, <c>proto3</c>, the year of an edition, or null if the file does not say.</summary>
    public string? Syntax { get; set; }
    public bool IsProto2 => Syntax is null or "proto2";
    public bool IsProto3 => Syntax == "proto3";
    public bool IsEdition => !IsProto2 && !IsProto3;
    public bool IsFromDescriptor { get; init; }

    /// <summary>Whether maps and groups count among the messages where they are declared, as in protoc, instead of last.</summary>
    public bool KeepsOrder { get; set; }
    public bool IsBuiltIn { get; set; }
    public List<(string Path, string Modifier)> Imports { get; } = [];
    public List<ProtoService> Services { get; } = [];

    /// <summary>The file and all its declarations, parents first.</summary>
    public List<ProtoNode> Nodes { get; } = [];
}

internal sealed class ProtoMessage : ProtoScope
{
    public string Visibility { get; init; } = "";
    public List<ProtoField> Fields { get; } = [];
    public List<ProtoOneof> Oneofs { get; } = [];
    public List<ProtoExtensionRange> ExtensionRanges { get; } = [];
    public Reservations Reserved { get; } = new();
    public bool IsMapEntry { get; set; }

    /// <summary>The map or group field that declares this message.</summary>
    public ProtoField? Owner { get; set; }

    /// <summary>Whether the canonical text declares this message only through its owner.</summary>
    public bool IsImplied { get; set; }
    public Dictionary<int, ProtoField> ByNumber { get; } = [];

    /// <summary>The fields by name and by JSON name.</summary>
    public Dictionary<string, ProtoField> ByName { get; } = [];

    /// <summary>The required fields and those without presence, by number.</summary>
    public ProtoField[] AlwaysInJson { get; set; } = [];
    public ProtoField[] Required { get; set; } = [];
    public JsonForm Form { get; set; }
}

internal sealed class ProtoOneof : ProtoNode
{
    public List<ProtoField> Fields { get; } = [];
}

internal sealed class ProtoExtensionRange : ProtoNode
{
    public NumberRange Range { get; init; }
}

internal sealed class ProtoEnum : ProtoNode
{
    public string Visibility { get; init; } = "";
    public List<ProtoConstant> Constants { get; } = [];
    public Reservations Reserved { get; } = new();
    public Dictionary<int, string> Names { get; } = [];
    public Dictionary<string, int> Numbers { get; } = [];
    public bool IsClosed { get; set; }
    public bool IsJsonNull => File.IsBuiltIn && Name == "NullValue";
}

internal sealed class ProtoConstant : ProtoNode
{
    public int Number { get; init; }
}

internal sealed class ProtoService : ProtoNode
{
    public List<ProtoMethod> Methods { get; } = [];
}

internal sealed class ProtoMethod(MethodArgument input, MethodArgument output) : ProtoNode
{
    public MethodArgument Input => input;
    public MethodArgument Output => output;
}

internal sealed record MethodArgument(bool IsStream, string TypeName)
{
    public ProtoMessage Message { get; set; } = null!;
}

internal readonly record struct NumberRange(int First, int Last);

internal sealed class Reservations
{
    public List<NumberRange> Ranges { get; } = [];
    public List<string> Names { get; } = [];
}

/// <summary>How the JSON mapping writes a message. Only well-known types are not ordinary.</summary>
internal enum JsonForm
{
    Ordinary,
    OnlyField,
    Value,
    Any,
    Timestamp,
    Duration,
    FieldMask,
}
