using static StreamCoord.Schemas.Formats.Protobuf.Validator;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Adds a file's declarations to a symbol table and resolves the names that they use. Imports must be linked first.</summary>
internal sealed class Linker(ProtoFile file, SymbolTable symbols, Limits limits, bool isStrict)
{
    private readonly HashSet<ProtoFile> _visible = [file];

    public void Link()
    {
        Require(
            file.FullName.Length == 0 || file.FullName.Split('.').All(part => ProtoLexer.IsIdentifier(part)),
            file,
            "use identifiers and dots as the package"
        );
        ResolveImports();
        file.File = file;
        file.Nodes.Add(file);
        DeclareScope(file, 0);
        foreach (var service in file.Services)
        {
            Declare(service, file);
            service.Methods.ForEach(method => Declare(method, service));
        }

        foreach (var field in file.Nodes.OfType<ProtoField>())
        {
            ResolveField(field);
        }

        foreach (var method in file.Nodes.OfType<ProtoMethod>())
        {
            method.Input.Message = ResolveMessage(method.Input.TypeName, method);
            method.Output.Message = ResolveMessage(method.Output.TypeName, method);
        }

        OrderMessages([.. file.Nodes.OfType<ProtoScope>().Where(scope => scope.Messages.Count > 0)]);

        // Features are options, but they also decide how the file's own custom options are encoded. Editions need a second pass.
        var options = new OptionCodec(symbols, limits, isStrict);
        Features.Apply(file);
        for (int pass = file.IsEdition ? 2 : 1; pass > 0; pass--)
        {
            file.Nodes.ForEach(options.Interpret);
            Features.Apply(file);
        }

        if (isStrict)
        {
            Validate(file, limits);
        }
    }

    private void ResolveImports()
    {
        var pending = new Queue<string>(file.Imports.Select(import => import.Path));
        while (pending.TryDequeue(out string? path))
        {
            limits.Spend(path.Length);
            var imported = symbols.FindFile(path)
                ?? throw new SchemaException($"The import '{path}' was not found. Add a reference with that name.");
            if (_visible.Add(imported))
            {
                limits.Spend(32 * imported.Imports.Count);
                foreach (var import in imported.Imports.Where(import => import.Modifier == "public"))
                {
                    pending.Enqueue(import.Path);
                }
            }
        }
    }

    private void Declare(ProtoNode node, ProtoNode parent)
    {
        (node.File, node.Parent) = (file, parent as ProtoScope ?? file);
        file.Nodes.Add(node);
        if (node is ProtoExtensionRange)
        {
            node.FullName = parent.FullName;
            return;
        }

        node.FullName = parent.FullName.Length == 0 ? node.Name : parent.FullName + "." + node.Name;
        limits.Spend(node.FullName.Length);
        if (node.FullName.Length > Limits.NameLengthMax)
        {
            throw Invalid(node, $"shorten the full name to {Limits.NameLengthMax} characters");
        }

        Require(ProtoLexer.IsIdentifier(node.Name), node, "use only letters, digits and underscores in the name");

        // Stored schemas may repeat a constant in two enums of one scope.
        if (isStrict || node is not ProtoConstant)
        {
            symbols.Add(node);
        }
    }

    private void DeclareScope(ProtoScope scope, int depth)
    {
        Limits.CheckDepth(depth, limits.DepthMax);
        scope.Extensions.ForEach(field => Declare(field, scope));
        foreach (var type in scope.Enums)
        {
            Declare(type, scope);
            foreach (var constant in type.Constants)
            {
                Declare(constant, scope);
                type.Names.TryAdd(constant.Number, constant.Name);
                type.Numbers.TryAdd(constant.Name, constant.Number);
            }
        }

        foreach (var message in scope.Messages)
        {
            Declare(message, scope);
            message.Oneofs.ForEach(oneof => Declare(oneof, message));
            message.ExtensionRanges.ForEach(range => Declare(range, message));
            foreach (var field in message.Fields)
            {
                Declare(field, message);
                Require(message.ByNumber.TryAdd(field.Number, field), field, "use a number that no other field has");
                message.ByName[field.Name] = field;
                field.Oneof?.Fields.Add(field);
            }

            DeclareScope(message, depth + 1);
        }
    }

    private ProtoNode ResolveType(string name, ProtoNode user) =>
        symbols.Resolve(name, user.Parent!.FullName, limits, node =>
            node is ProtoMessage or ProtoEnum && (!isStrict || _visible.Contains(node.File))
        ) ?? throw Invalid(user, $"define or import the type '{name}'");

    private ProtoMessage ResolveMessage(string name, ProtoNode user) =>
        ResolveType(name, user) as ProtoMessage ?? throw Invalid(user, $"use a message instead of the enum '{name}'");

    private void ResolveField(ProtoField field)
    {
        Require(field.Number is >= 1 and <= ProtoField.NumberMax, field, "use a number from 1 to 536870911");
        field.Kind = field.Kind == FieldKind.Group ? FieldKind.Group : Scalars.KindOf(field.TypeName);
        if (field.Kind == FieldKind.Group)
        {
            var group = field.Message = ResolveMessage(field.TypeName, field);
            Require(group.Parent == field.Parent && group.Owner is null && !group.IsMapEntry, field, "declare the group with its field");
            (group.Owner, group.IsImplied) = (field, true);
        }
        else if (field.Kind == FieldKind.Named)
        {
            var type = ResolveType(field.TypeName, field);
            (field.Message, field.Enum) = (type as ProtoMessage, type as ProtoEnum);
            field.Kind = type is ProtoEnum ? FieldKind.Enum : FieldKind.Message;
        }

        if (field.Message is { IsMapEntry: true } entry)
        {
            ValidateMap(field, entry);
            if (entry.Parent == field.Parent && entry.Name == field.MapEntryName && entry.Owner is null)
            {
                entry.Owner = field;
            }
            else
            {
                Require(!isStrict, field, "declare the field as map<key, value> instead of naming a map entry");
            }
        }

        if (field.ExtendeeName is { } extendee)
        {
            field.Extendee = ResolveMessage(extendee, field);
            field.JsonName = $"[{field.FullName}]";
            symbols.AddExtension(field);
        }
        else
        {
            field.JsonName = field.CustomJsonName ?? ProtoField.CamelCase(field.Name);
            ((ProtoMessage)field.Parent!).ByName[field.JsonName] = field;
        }

        field.NormalDefault = field.Default switch
        {
            QuotedValue when field.Kind is FieldKind.String or FieldKind.Bytes => field.Default,
            WordValue word when field.Enum is not null => field.Enum.Numbers.ContainsKey(word.Text) ? word : null,
            WordValue word when Scalars.Parse(field, word.Text) is { } bits => new WordValue(Scalars.Print(field, bits)),
            _ => null,
        };
    }

    // Records select a message by its index, so the canonical text must preserve it. That text usually counts declared messages first. A
    // map entry that a descriptor has before them stays a declared message. Where that is not enough, the text keeps the file's order.
    private void OrderMessages(List<ProtoScope> scopes)
    {
        foreach (var messages in scopes.Select(scope => scope.Messages))
        {
            for (int i = messages.Count - 1; i >= 0 && messages[i].Owner is not null; i--)
            {
                messages[i].IsImplied = true;
            }
        }

        file.KeepsOrder &= scopes.Exists(scope =>
            scope.Messages.Count > 1 && scope.Messages.SkipWhile(first => !first.IsImplied).Any(later => !later.IsImplied)
        );
        foreach (var scope in scopes.Where(scope => scope.Messages.Count > 1 && !file.KeepsOrder))
        {
            scope.Messages = [.. scope.Messages.OrderBy(message => message.IsImplied ? message.Owner?.Number : 0)];
        }
    }
}
