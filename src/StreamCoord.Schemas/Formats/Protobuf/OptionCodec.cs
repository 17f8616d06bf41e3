namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>
/// Converts options between text and the bytes in a descriptor. The normal form is what those bytes decode to, so it is the same for
/// both kinds of input. An option that no imported file defines stays in the text, but has no bytes.
/// </summary>
internal sealed class OptionCodec(SymbolTable symbols, Limits limits, bool isStrict)
{
    private readonly WireWriter _writer = new();

    public void Interpret(ProtoNode node)
    {
        if (node.Options.Count == 0 && node.OptionBytes is null)
        {
            return;
        }

        var type = symbols.BuiltInMessage($"google.protobuf.{KindOf(node)}Options");
        List<ProtoOption> options = node.File.IsFromDescriptor ? [] : Encode(node, type);
        byte[] bytes = node.OptionBytes!;
        var scanner = new MessageScanner(bytes, symbols, limits.DepthMax + 1);
        foreach (var option in Read(scanner, node, type, [Slot.Root(0, bytes.Length)], 1).Members)
        {
            if (option.Value is ItemsValue list)
            {
                options.AddRange(list.Items.Select(item => option with { Value = item }));
            }
            else if (option.Name != "map_entry")
            {
                options.Add(option);
            }
        }

        node.NormalOptions = [.. options.OrderBy(option => option.Name.TrimStart('('), StringComparer.Ordinal)];
        if (node.File.IsFromDescriptor)
        {
            node.Options = options;
        }
    }

    private static string KindOf(ProtoNode node) =>
        node switch
        {
            ProtoFile => "File",
            ProtoMessage => "Message",
            ProtoField => "Field",
            ProtoOneof => "Oneof",
            ProtoEnum => "Enum",
            ProtoConstant => "EnumValue",
            ProtoService => "Service",
            ProtoMethod => "Method",
            _ => "ExtensionRange",
        };

    /// <summary>Sets the node's bytes, and returns the options that are not in them.</summary>
    private List<ProtoOption> Encode(ProtoNode node, ProtoMessage type)
    {
        List<ProtoOption> unknown = [];
        _writer.Length = 0;
        foreach (var option in node.Options)
        {
            var value = option.Value;
            for (int i = option.Path.Length - 1; i > 0; i--)
            {
                value = new MembersValue([new ProtoOption([option.Path[i]], value)]);
            }

            int start = _writer.Length;
            if (!Write(node, FindField(node, type, option.Path[0]), value, 1))
            {
                _writer.Length = start;
                unknown.Add(option);
            }
        }

        node.OptionBytes = _writer.Written.ToArray();
        return unknown;
    }

    private ProtoField? FindField(ProtoNode node, ProtoMessage type, string name)
    {
        if (name[0] == '(')
        {
            return symbols.Resolve(name[1..^1], (node.Parent ?? node).FullName, limits, found =>
                    (found as ProtoField)?.Extendee?.FullName == type.FullName
                ) as ProtoField;
        }

        // The text format names a group by its type.
        return type.ByName.GetValueOrDefault(name)
            ?? (type.ByName.GetValueOrDefault(name.ToLowerInvariant()) is { IsDelimited: true } group ? group : null);
    }

    private bool Write(ProtoNode node, ProtoField? field, OptionValue value, int depth)
    {
        Limits.CheckDepth(depth, limits.DepthMax);
        if (field is null)
        {
            return false;
        }

        switch (value)
        {
            case ItemsValue list when field.IsRepeated:
                return list.Items.TrueForAll(item => Write(node, field, item, depth));
            case MembersValue set when field.Message is { } type:
                int start = _writer.Begin(field);
                bool isKnown = set.Members.TrueForAll(member => Write(node, FindField(node, type, member.Name), member.Value, depth + 1));
                _writer.End(field, start);
                return isKnown;
            case QuotedValue text
                when field.Kind == FieldKind.Bytes || (field.Kind == FieldKind.String && System.Text.Unicode.Utf8.IsValid(text.Bytes)):
                _writer.Field(field, text.Bytes);
                return true;
            case WordValue word when Scalars.Parse(field, word.Text) is { } bits:
                _writer.Field(field, bits);
                return true;
            default:
                Validator.Require(!isStrict, node, $"give the option '{field.Name}' a value of type {field.TypeName}");
                return false;
        }
    }

    private MembersValue Read(MessageScanner scanner, ProtoNode node, ProtoMessage type, ReadOnlySpan<Slot> parts, int depth)
    {
        List<ProtoOption> members = [];
        var slots = scanner.Scan(type, parts, depth);
        for (var rest = slots; !rest.IsEmpty; )
        {
            var field = rest[0].Field;
            var values = MessageScanner.Take(ref rest, field.Number);
            limits.Spend(Math.Min(values.Length, 1 << 20) * (field.FullName.Length + (8 * depth)));
            if (field.IsRepeated)
            {
                List<OptionValue> items = [];
                for (int i = 0; i < values.Length; i++)
                {
                    items.Add(ReadValue(scanner, node, values.Slice(i, 1), depth));
                }

                members.Add(
                    new(
                        [NameOf(node, type, field)],
                        new ItemsValue(field.IsMap ? [.. items.OrderBy(KeyOf, StringComparer.Ordinal)] : items)
                    )
                );
            }
            else if (values[^1].Bits != 0 || (field.HasPresence && !type.IsMapEntry))
            {
                members.Add(new([NameOf(node, type, field)], ReadValue(scanner, node, values, depth)));
            }
        }

        scanner.Release(slots.Length);
        return new MembersValue(members);
    }

    private OptionValue ReadValue(MessageScanner scanner, ProtoNode node, ReadOnlySpan<Slot> values, int depth) =>
        values[0].Field switch
        {
            { Message: { } type } => Read(scanner, node, type, values, depth + 1),
            { IsNumeric: true } number => new WordValue(Scalars.Print(number, values[^1].Bits)),
            _ => new QuotedValue(scanner.Content(values[^1]).ToArray()),
        };

    private string NameOf(ProtoNode node, ProtoMessage type, ProtoField field) =>
        field.Extendee is null ? field.Name
        : FindField(node, type, $"({field.FullName})") == field ? $"({field.FullName})"
        : $"(.{field.FullName})";

    private static string KeyOf(OptionValue entry) =>
        ProtoOption.Find(((MembersValue)entry).Members, "key") switch
        {
            QuotedValue text => text.Text,
            WordValue word => word.Text,
            _ => "",
        };
}
