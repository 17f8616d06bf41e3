using static System.FormattableString;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Prints one linked file as canonical or normalized text.</summary>
internal sealed class ProtoPrinter(ProtoFile file, bool normalizes = false, bool omitsExtensions = false)
{
    /// <summary>The first line of a text with <see cref="ProtoFile.KeepsOrder"/>. It is part of the stored format.</summary>
    public const string OrderMark = "// Message indexes count maps and groups where they are declared.";

    private readonly ProtoText _text = new();

    private bool KeepsOrder => file.KeepsOrder && !normalizes;

    public string Print()
    {
        if (KeepsOrder)
        {
            _text.Line(OrderMark);
        }

        _text.Line($"{(file.IsEdition ? "edition" : "syntax")} = \"{file.Syntax ?? "proto2"}\";");
        if (file.FullName.Length > 0)
        {
            _text.Line($"package {file.FullName};");
        }

        // The language requires option imports to be last.
        _text.Section(
            Sorted(file.Imports, import => import.Path, StringComparer.Ordinal).OrderBy(import => import.Modifier == "option"),
            import => _text.Line($"import {Prefix(import.Modifier)}{QuotedValue.Of(import.Path).Quote()};")
        );
        PrintOptions(file);
        PrintScope(file);
        _text.Section(file.Services, service => PrintBlock("service", service, () => _text.Section(service.Methods, PrintMethod)));
        return _text.ToString();
    }

    private static string Prefix(string word) => word.Length == 0 ? "" : word + " ";

    private static string RangeText(NumberRange range, int max) =>
        range.First == range.Last ? Invariant($"{range.First}")
        : range.Last == max ? Invariant($"{range.First} to max")
        : Invariant($"{range.First} to {range.Last}");

    private IEnumerable<T> Sorted<T, TKey>(IEnumerable<T> items, Func<T, TKey> key, IComparer<TKey>? comparer = null) =>
        normalizes ? items.OrderBy(key, comparer) : items;

    private bool IsImplied(ProtoMessage message) => message.IsImplied || (normalizes && message.Owner is not null);

    private string TypeOf(ProtoField field) => normalizes ? field.FullTypeName : field.TypeName;

    private List<ProtoOption> OptionsOf(ProtoNode node) =>
        [
            .. (normalizes ? node.NormalOptions : node.Options).Where(option =>
                !omitsExtensions
                || option.Path[0][0] != '('
                || option.Path[0].TrimStart('(', '.').StartsWith("confluent.", StringComparison.Ordinal)
            ),
        ];

    private void PrintOptions(ProtoNode node)
    {
        var options = OptionsOf(node);
        if (node is ProtoMessage { IsMapEntry: true })
        {
            options.Add(new ProtoOption(["map_entry"], new WordValue("true")));
        }

        _text.Section(options, _text.OptionStatement);
    }

    private void PrintBlock(string keyword, ProtoNode node, Action printBody)
    {
        _text.Line($"{keyword} {node.Name}");
        PrintBody(node, printBody);
    }

    private void PrintBody(ProtoNode node, Action printBody) => _text.Block(" {", "}", () =>
        {
            PrintOptions(node);
            printBody();
        });

    private void PrintScope(ProtoScope scope)
    {
        var messages = KeepsOrder ? scope.Messages.Select(DeclarationOf).Distinct() : scope.Messages.Where(message => !IsImplied(message));
        _text.Section(messages.Concat(scope.Enums), PrintDeclaration);
        if (!omitsExtensions && scope.Extensions.Count > 0)
        {
            var groups = scope
                .Extensions.Where(field => !IsAmongMessages(field))
                .GroupBy(field => normalizes ? "." + field.Extendee!.FullName : field.ExtendeeName!);
            _text.Section(Sorted(groups, group => group.Key, StringComparer.Ordinal), group => PrintExtend(group.Key, group));
        }
    }

    private bool IsAmongMessages(ProtoField field) => KeepsOrder && field.Message is { IsImplied: true } type && type.Owner == field;

    private static ProtoNode DeclarationOf(ProtoMessage message) =>
        message is { IsImplied: true, Owner: { } field } ? (ProtoNode?)field.Oneof ?? field : message;

    private void PrintExtend(string extendee, IEnumerable<ProtoField> fields)
    {
        _text.Line("extend " + extendee);
        _text.Block(" {", "}", () => PrintFields(fields));
    }

    private void PrintDeclaration(ProtoNode node)
    {
        switch (node)
        {
            case ProtoMessage message:
                PrintBlock(Prefix(message.Visibility) + "message", message, () => PrintMessage(message));
                break;
            case ProtoEnum type:
                PrintBlock(Prefix(type.Visibility) + "enum", type, () => PrintEnum(type));
                break;
            case ProtoOneof oneof:
                PrintBlock("oneof", oneof, () => PrintFields(oneof.Fields));
                break;
            case ProtoField { ExtendeeName: null } field:
                PrintField(field);
                break;
            case ProtoField { ExtendeeName: { } extendee } field when !omitsExtensions:
                PrintExtend(extendee, [field]);
                break;
        }
    }

    private void PrintMessage(ProtoMessage message)
    {
        PrintReserved(message.Reserved, ProtoField.NumberMax);
        PrintFields(message.Fields.Where(field => field.Oneof is null && !IsAmongMessages(field)));
        var oneofs = KeepsOrder ? message.Oneofs.FindAll(oneof => !oneof.Fields.Exists(IsAmongMessages)) : message.Oneofs;
        _text.Section(Sorted(oneofs, oneof => oneof.Fields.Min(field => (int?)field.Number)), PrintDeclaration);
        if (!omitsExtensions)
        {
            _text.Section(Sorted(message.ExtensionRanges, range => range.Range.First), range =>
                PrintStatement("extensions " + RangeText(range.Range, ProtoField.NumberMax), range)
            );
        }

        PrintScope(message);
    }

    private void PrintEnum(ProtoEnum type)
    {
        PrintReserved(type.Reserved, int.MaxValue);

        // The first constant is the default, so it stays first.
        _text.Section(type.Constants.Take(1).Concat(Sorted(type.Constants.Skip(1), constant => constant.Number)), constant =>
            PrintStatement(Invariant($"{constant.Name} = {constant.Number}"), constant)
        );
    }

    private void PrintStatement(string statement, ProtoNode node)
    {
        _text.Line(statement);
        _text.Bracketed(OptionsOf(node));
        _text.Append(";");
    }

    private void PrintReserved(Reservations reserved, int max)
    {
        var ranges = Sorted(reserved.Ranges, range => range.First).Select(range => RangeText(range, max));
        var names = Sorted(reserved.Names, name => name, StringComparer.Ordinal)
            .Select(name => file.IsEdition && ProtoLexer.IsIdentifier(name) ? name : QuotedValue.Of(name).Quote());
        _text.Section(ranges.Concat(names), item => _text.Line($"reserved {item};"));
    }

    private void PrintFields(IEnumerable<ProtoField> fields) => _text.Section(Sorted(fields, field => field.Number), PrintField);

    private void PrintField(ProtoField field)
    {
        string label = field.Label switch
        {
            FieldLabel.Repeated => "repeated ",
            FieldLabel.Required => "required ",
            FieldLabel.Optional => "optional ",
            _ => "",
        };
        string declaration = field.Message switch
        {
            { } type when field.Kind == FieldKind.Group => $"{label}group {type.Name}",
            { } type when type.Owner == field && IsImplied(type) => $"map<{TypeOf(type.Fields[0])}, {TypeOf(type.Fields[1])}> {field.Name}",
            _ => $"{label}{TypeOf(field)} {field.Name}",
        };
        var options = OptionsOf(field);
        if (field.Default is { } value)
        {
            options.Add(new ProtoOption(["default"], normalizes ? field.NormalDefault ?? value : value));
        }

        if (field.CustomJsonName is { } name && (!normalizes || name != ProtoField.CamelCase(field.Name)))
        {
            options.Add(new ProtoOption(["json_name"], QuotedValue.Of(name)));
        }

        _text.Line($"{declaration} = {field.Number}");
        _text.Bracketed(options);
        if (field is { Kind: FieldKind.Group, Message: { } body })
        {
            PrintBody(body, () => PrintMessage(body));
        }
        else
        {
            _text.Append(";");
        }
    }

    private void PrintMethod(ProtoMethod method)
    {
        string Text(MethodArgument argument) =>
            (argument.IsStream ? "stream " : "") + (normalizes ? "." + argument.Message.FullName : argument.TypeName);

        _text.Line($"rpc {method.Name} ({Text(method.Input)}) returns ({Text(method.Output)})");
        if (OptionsOf(method).Count > 0)
        {
            _text.Block(" {", "}", () => PrintOptions(method));
        }
        else
        {
            _text.Append(";");
        }
    }
}
