namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Parses the text of a .proto file. Names stay unresolved.</summary>
internal sealed class ProtoParser
{
    // Each range of a statement gets a copy of the statement's options.
    private const int RangesWithOptionsMax = 8;

    private readonly ProtoFile _file = new();
    private readonly ProtoLexer _lexer;
    private readonly OptionParser _options;
    private readonly int _depthMax;

    private ProtoParser(string text, int depthMax)
    {
        _lexer = new ProtoLexer(text);
        _options = new OptionParser(_lexer, depthMax);
        _depthMax = depthMax;
    }

    public static ProtoFile Parse(string text, int depthMax) => new ProtoParser(text, depthMax).ReadFile();

    private ProtoFile ReadFile()
    {
        ReadSyntax();
        while (!_lexer.Token.IsEmpty)
        {
            if (_file.FullName.Length == 0 && _lexer.Take("package"))
            {
                _file.FullName = _lexer.DottedName();
                _lexer.Expect(";");
            }
            else if (_lexer.Take("import"))
            {
                string modifier = _lexer.Token is "public" or "weak" or "option" ? _lexer.Identifier() : "";
                _file.Imports.Add((_lexer.Quoted().Text, modifier));
                _lexer.Expect(";");
            }
            else if (_lexer.Take("service"))
            {
                var service = new ProtoService { Name = _lexer.Identifier() };
                ReadBlock(service, () => service.Methods.Add(ReadMethod()));
                _file.Services.Add(service);
            }
            else if (!_options.TakeStatement(_file) && !TakeDeclaration(_file, 0))
            {
                throw _lexer.Expected("a message, enum, service, import or option");
            }
        }

        return _file;
    }

    private void ReadSyntax()
    {
        bool isEdition = _lexer.Take("edition");
        if (isEdition || _lexer.Take("syntax"))
        {
            _lexer.Expect("=");
            _file.Syntax = _lexer.Quoted().Text;
            if ((isEdition, _file.Syntax) is not ((true, "2023" or "2024") or (false, "proto2" or "proto3")))
            {
                throw _lexer.Expected("syntax proto2 or proto3, or edition 2023 or 2024");
            }

            _lexer.Expect(";");
        }
    }

    private void ReadBlock(ProtoNode? node, Action readStatement)
    {
        _lexer.Expect("{");
        while (!_lexer.Take("}"))
        {
            if (!(node is null ? _lexer.Take(";") : _options.TakeStatement(node)))
            {
                readStatement();
            }
        }
    }

    private bool TakeDeclaration(ProtoScope scope, int depth)
    {
        string visibility = _file.Syntax == "2024" && _lexer.Token is "export" or "local" ? _lexer.Identifier() : "";
        if (_lexer.Take("message"))
        {
            scope.Messages.Add(ReadMessage(new ProtoMessage { Name = _lexer.Identifier(), Visibility = visibility }, depth + 1));
        }
        else if (_lexer.Take("enum"))
        {
            var type = new ProtoEnum { Name = _lexer.Identifier(), Visibility = visibility };
            ReadBlock(type, () => ReadEnumStatement(type));
            scope.Enums.Add(type);
        }
        else if (visibility.Length > 0)
        {
            throw _lexer.Expected("a message or enum");
        }
        else if (_lexer.Take("extend"))
        {
            string extendee = _lexer.DottedName();
            ReadBlock(null, () => scope.Extensions.Add(ReadField(new ProtoField { ExtendeeName = extendee }, scope, depth)));
        }
        else
        {
            return false;
        }

        return true;
    }

    private ProtoMessage ReadMessage(ProtoMessage message, int depth)
    {
        Limits.CheckDepth(depth, _depthMax);
        ReadBlock(message, () => ReadMessageStatement(message, depth));
        message.IsMapEntry = Extract(message, "map_entry") is WordValue { Text: "true" };
        return message;
    }

    private void ReadMessageStatement(ProtoMessage message, int depth)
    {
        if (_lexer.Take("reserved"))
        {
            ReadReserved(message.Reserved, ProtoField.NumberMax);
        }
        else if (_lexer.Take("extensions"))
        {
            var ranges = ReadRanges(ProtoField.NumberMax);
            var options = _options.Bracketed();
            if (options.Count > 0 && ranges.Count > RangesWithOptionsMax)
            {
                throw _lexer.Expected($"at most {RangesWithOptionsMax} ranges in a statement with options");
            }

            message.ExtensionRanges.AddRange(ranges.Select(range => new ProtoExtensionRange { Range = range, Options = options }));
            _lexer.Expect(";");
        }
        else if (_lexer.Take("oneof"))
        {
            var oneof = new ProtoOneof { Name = _lexer.Identifier() };
            ReadBlock(oneof, () => message.Fields.Add(ReadField(new ProtoField { Oneof = oneof }, message, depth)));
            message.Oneofs.Add(oneof);
        }
        else if (!TakeDeclaration(message, depth))
        {
            message.Fields.Add(ReadField(new ProtoField(), message, depth));
        }
    }

    private ProtoField ReadField(ProtoField field, ProtoScope scope, int depth)
    {
        field.Label =
            _lexer.Take("optional") ? FieldLabel.Optional
            : _lexer.Take("required") ? FieldLabel.Required
            : _lexer.Take("repeated") ? FieldLabel.Repeated
            : FieldLabel.None;
        var entry = field.Label == FieldLabel.None && _lexer.TakeBefore("map", "<") ? ReadMapEntry() : null;
        if (_file.IsProto2 && field is { Label: FieldLabel.None, Oneof: null })
        {
            field.Label = FieldLabel.Optional;
        }

        field.TypeName = entry is null ? _lexer.DottedName() : "";
        field.Name = _lexer.Identifier();
        _lexer.Expect("=");
        field.Number = _lexer.Integer();
        field.Options = _options.Bracketed();
        field.Default = Extract(field, "default");
        if (Extract(field, "json_name") is { } jsonName)
        {
            field.CustomJsonName = (jsonName as QuotedValue)?.Text ?? throw _lexer.Expected("a string for json_name");
        }

        if (field.TypeName == "group" && _file.IsProto2)
        {
            (field.Kind, field.TypeName, field.Name) = (FieldKind.Group, field.Name, field.Name.ToLowerInvariant());
            scope.Messages.Add(ReadMessage(new ProtoMessage { Name = field.TypeName }, depth + 1));
            return field;
        }

        if (entry is not null)
        {
            field.Label = FieldLabel.Repeated;
            field.TypeName = entry.Name = field.MapEntryName;
            scope.Messages.Add(entry);
        }

        _lexer.Expect(";");
        return field;
    }

    private ProtoMessage ReadMapEntry()
    {
        var entry = new ProtoMessage { IsMapEntry = true, IsImplied = true };
        var label = _file.IsProto2 ? FieldLabel.Optional : FieldLabel.None;
        _lexer.Expect("<");
        entry.Fields.Add(
            new ProtoField
            {
                Name = "key",
                Number = 1,
                Label = label,
                TypeName = _lexer.DottedName(),
            }
        );
        _lexer.Expect(",");
        entry.Fields.Add(
            new ProtoField
            {
                Name = "value",
                Number = 2,
                Label = label,
                TypeName = _lexer.DottedName(),
            }
        );
        _lexer.Expect(">");
        return entry;
    }

    private static OptionValue? Extract(ProtoNode node, string name)
    {
        var value = ProtoOption.Find(node.Options, name);
        node.Options.RemoveAll(option => option.Name == name);
        return value;
    }

    private void ReadEnumStatement(ProtoEnum type)
    {
        if (_lexer.Take("reserved"))
        {
            ReadReserved(type.Reserved, int.MaxValue);
            return;
        }

        string name = _lexer.Identifier();
        _lexer.Expect("=");
        type.Constants.Add(
            new ProtoConstant
            {
                Name = name,
                Number = _lexer.Integer(),
                Options = _options.Bracketed(),
            }
        );
        _lexer.Expect(";");
    }

    private void ReadReserved(Reservations reserved, int max)
    {
        if (_lexer.IsAtString || ProtoLexer.IsIdentifier(_lexer.Token))
        {
            do
            {
                reserved.Names.Add(_lexer.IsAtString ? _lexer.Quoted().Text : _lexer.Identifier());
            } while (_lexer.Take(","));
        }
        else
        {
            reserved.Ranges.AddRange(ReadRanges(max));
        }

        _lexer.Expect(";");
    }

    private List<NumberRange> ReadRanges(int max)
    {
        List<NumberRange> ranges = [];
        do
        {
            int first = _lexer.Integer();
            int last =
                !_lexer.Take("to") ? first
                : _lexer.Take("max") ? max
                : _lexer.Integer();
            ranges.Add(new NumberRange(first, last));
        } while (_lexer.Take(","));
        return ranges;
    }

    private ProtoMethod ReadMethod()
    {
        _lexer.Expect("rpc");
        string name = _lexer.Identifier();
        var input = ReadArgument();
        _lexer.Expect("returns");
        var method = new ProtoMethod(input, ReadArgument()) { Name = name };
        if (!_lexer.Take(";"))
        {
            ReadBlock(method, () => throw _lexer.Expected("an option"));
        }

        return method;
    }

    private MethodArgument ReadArgument()
    {
        _lexer.Expect("(");
        var argument = new MethodArgument(_lexer.Take("stream"), _lexer.DottedName());
        _lexer.Expect(")");
        return argument;
    }
}
