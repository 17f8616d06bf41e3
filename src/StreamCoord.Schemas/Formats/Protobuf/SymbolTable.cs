namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>The declarations of a schema and its references. They hide built-in ones. Read-only after linking.</summary>
internal sealed class SymbolTable(Lazy<SymbolTable>? builtIn)
{
    private readonly Dictionary<string, ProtoNode> _nodes = [];
    private readonly Dictionary<(string Extendee, int Number), ProtoField> _extensions = [];

    public Dictionary<string, ProtoFile> Files { get; } = [];

    public void Add(ProtoNode node)
    {
        if (!_nodes.TryAdd(node.FullName, node))
        {
            throw new SchemaException($"'{node.FullName}' is defined twice. Rename or remove one definition.");
        }
    }

    public void AddExtension(ProtoField field)
    {
        if (!_extensions.TryAdd((field.Extendee!.FullName, field.Number), field))
        {
            throw new SchemaException($"Extension '{field.FullName}' has the number of another extension. Use a free number.");
        }
    }

    public ProtoFile? FindFile(string path) => Files.GetValueOrDefault(path) ?? builtIn?.Value.FindFile(path);

    public ProtoNode? Find(string fullName) =>
        _nodes.GetValueOrDefault(fullName) ?? (BuiltInFiles.MayDefine(fullName) ? builtIn?.Value.Find(fullName) : null);

    public ProtoField? FindExtension(ProtoMessage message, int number) =>
        message.ExtensionRanges.Count == 0
            ? null
            : _extensions.GetValueOrDefault((message.FullName, number)) ?? builtIn?.Value.FindExtension(message, number);

    public ProtoMessage BuiltInMessage(string fullName) => (ProtoMessage)(builtIn?.Value ?? this)._nodes[fullName];

    /// <summary>Looks for a name in a scope and then in each scope that encloses it.</summary>
    public ProtoNode? Resolve(string name, ReadOnlySpan<char> scope, Limits limits, Func<ProtoNode, bool> accepts)
    {
        if (name.StartsWith('.'))
        {
            name = name[1..];
            scope = default;
        }

        while (true)
        {
            limits.Spend(scope.Length + name.Length + 16);
            if (Find(scope.IsEmpty ? name : $"{scope}.{name}") is { } node && accepts(node))
            {
                return node;
            }

            if (scope.IsEmpty)
            {
                return null;
            }

            scope = scope[..Math.Max(0, scope.LastIndexOf('.'))];
        }
    }
}
