using System.Globalization;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Prints one schema like Java Avro 1.12. Named types are defined at their first use, except those in <c>known</c>.</summary>
internal sealed class AvroPrinter(AvroType[] known, int depthMax, bool normalizes = false)
{
    private readonly HashSet<AvroType> _defined = [.. known];
    private readonly JavaJson _json = new(normalizes, depthMax);

    public string Print(AvroType root)
    {
        WriteType(root, "", 1);
        return _json.ToString();
    }

    private void WriteType(AvroType type, string space, int depth)
    {
        AvroLimits.CheckDepth(depth, depthMax);
        if (type.IsNamed && _defined.Add(type))
        {
            WriteDefinition(type, space, depth);
        }
        else if (type.Kind == AvroKind.Union)
        {
            _json.WriteArray(type.Children, branch => WriteType(branch, space, depth + 1));
        }
        else if (type is { IsNamed: true } or { Children: [], Properties: null })
        {
            _json.WriteString(AvroNames.Shorten(type.Name, space));
        }
        else
        {
            _json.Start("{");
            _json.WriteOptional("type", type.Name);
            if (type.Children is [var element])
            {
                _json.WriteKey(type.Kind == AvroKind.Array ? "items" : "values");
                WriteType(element, space, depth + 1);
            }

            _json.WriteProperties(type.Properties);
            _json.End('}');
        }
    }

    private void WriteDefinition(AvroType type, string outerSpace, int depth)
    {
        string space = AvroNames.Namespace(type.Name);
        string keyword = type.Kind switch
        {
            AvroKind.Enum => "enum",
            AvroKind.Fixed => "fixed",
            _ => type.IsError ? "error" : "record",
        };
        _json.Start("{");
        _json.WriteOptional("type", keyword);
        _json.WriteOptional("name", AvroNames.Simple(type.Name));
        _json.WriteOptional("namespace", space == outerSpace ? null : space);
        _json.WriteOptional("doc", type.Doc);
        switch (type.Kind)
        {
            case AvroKind.Record:
                _json.WriteKey("fields");
                _json.WriteArray(type.Fields, field => WriteField(field, space, depth));
                break;
            case AvroKind.Enum:
                _json.WriteKey("symbols");
                _json.WriteArray(type.Symbols, _json.WriteString);
                _json.WriteOptional("default", type.Default?.GetString());
                break;
            default:
                _json.WriteKey("size");
                _json.Start(type.Size.ToString(CultureInfo.InvariantCulture));
                break;
        }

        _json.WriteProperties(type.Properties);
        WriteAliases(type.Aliases, space);
        _json.End('}');
    }

    private void WriteField(AvroField field, string space, int depth)
    {
        _json.Start("{");
        _json.WriteOptional("name", field.Name);
        _json.WriteKey("type");
        WriteType(field.Type, space, depth + 1);
        _json.WriteOptional("doc", field.Doc);
        if (field.Default is { } value)
        {
            _json.WriteKey("default");
            _json.WriteValue(value);
        }

        _json.WriteOptional("order", field.Order);
        WriteAliases(field.Aliases, "");
        _json.WriteProperties(field.Properties);
        _json.End('}');
    }

    private void WriteAliases(string[] aliases, string space)
    {
        if (aliases.Length > 0)
        {
            IEnumerable<string> names = aliases.Select(alias => AvroNames.Shorten(alias, space)).Distinct();
            _json.WriteKey("aliases");
            _json.WriteArray(normalizes ? names.Order(StringComparer.Ordinal) : names, _json.WriteString);
        }
    }
}
