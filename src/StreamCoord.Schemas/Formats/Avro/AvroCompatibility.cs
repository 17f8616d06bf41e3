namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Applies Avro's schema resolution rules to one reader and writer. Paths point into the reader's schema.</summary>
internal sealed class AvroCompatibility(int depthMax)
{
    private const int ProblemsMax = 100;

    private readonly AvroLimits _limits = new(depthMax);
    private readonly List<string> _problems = [];
    private readonly List<string> _path = [];
    private readonly Dictionary<AvroType, ILookup<string, AvroType>> _branches = [];

    // Pairs that are done or in progress, and their order. Skipping them ends recursion and reports each problem once.
    private readonly HashSet<(AvroType, AvroType)> _visited = [];
    private readonly Stack<(AvroType, AvroType)> _visitOrder = new();

    public List<string> FindProblems(AvroType reader, AvroType writer)
    {
        Compare(reader, writer, "");
        return _problems;
    }

    private void Compare(AvroType reader, AvroType writer, string step)
    {
        _path.Add(step);
        _limits.Enter(_path.Count);
        AvroType[] alternatives = writer.Kind == AvroKind.Union ? writer.Children : [writer];
        foreach (AvroType written in alternatives)
        {
            if (_problems.Count == ProblemsMax)
            {
                break;
            }

            _limits.SpendOnText(written.Name.Length);
            if (reader.Kind == AvroKind.Union)
            {
                CompareUnion(reader, written);
            }
            else if (!CanRead(reader.Kind, written.Kind))
            {
                Report("TYPE_MISMATCH", $"the reader's {reader.Name} cannot read the writer's {written.Name}. Keep the type.");
            }
            else if (FindChangedUnit(reader.Scalar, written.Scalar) is { } change)
            {
                Report("TYPE_MISMATCH", $"{change}, so values would change. Keep the logical type, or add a field for the new one.");
            }
            else if (reader.Children is [var element])
            {
                Compare(element, written.Children[0], reader.Kind == AvroKind.Array ? "items" : "values");
            }
            else if (reader.IsNamed && _visited.Add((reader, written)))
            {
                _visitOrder.Push((reader, written));
                CompareNamed(reader, written);
            }
        }

        _path.RemoveAt(_path.Count - 1);
    }

    private void CompareUnion(AvroType reader, AvroType writer)
    {
        int problems = _problems.Count;
        int visits = _visitOrder.Count;
        foreach (AvroType branch in FindCandidates(reader, writer).Distinct())
        {
            _limits.SpendOnText(branch.Name.Length);
            if (!CanRead(branch.Kind, writer.Kind))
            {
                continue;
            }

            // Forget the previous candidate, including the pairs that passed on the assumption that it would.
            _problems.RemoveRange(problems, _problems.Count - problems);
            while (_visitOrder.Count > visits)
            {
                _visited.Remove(_visitOrder.Pop());
            }

            Compare(branch, writer, $"{reader.IndexOf(branch.Name)}");
            if (_problems.Count == problems)
            {
                return;
            }
        }

        Report("MISSING_UNION_BRANCH", $"no branch of the reader's union can read the writer's {writer.Name}. Add or fix that branch.");
    }

    private IEnumerable<AvroType> FindCandidates(AvroType union, AvroType writer)
    {
        int exact = union.IndexOf(writer.Name);
        if (exact >= 0)
        {
            yield return union.Children[exact];
        }

        if (!_branches.TryGetValue(union, out var byName))
        {
            _limits.Spend(union.Children.Sum(type => type.Aliases.Length));
            _branches[union] = byName = union
                .Children.SelectMany(type => type.Aliases.Append(KeyOf(type)), (type, key) => (type, key))
                .ToLookup(entry => entry.key, entry => entry.type);
        }

        foreach (AvroType candidate in byName[KeyOf(writer)].Concat(byName[writer.Name]))
        {
            yield return candidate;
        }

        static string KeyOf(AvroType type) => type.IsNamed ? AvroNames.Simple(type.Name) : "";
    }

    private void CompareNamed(AvroType reader, AvroType writer)
    {
        _limits.Spend(reader.Aliases.Length);
        if (AvroNames.Simple(reader.Name) != AvroNames.Simple(writer.Name) && !reader.Aliases.Contains(writer.Name))
        {
            Report("NAME_MISMATCH", $"the writer calls '{reader.Name}' '{writer.Name}'. Keep the name, or add it as an alias.", "name");
        }

        if (reader.Size != writer.Size)
        {
            Report("FIXED_SIZE_MISMATCH", $"the reader expects {reader.Size} bytes, the writer {writer.Size}. Keep the size.", "size");
        }

        if (reader.Default is null && writer.Symbols.Where(symbol => Find(reader, symbol) < 0).Take(10).ToArray() is [_, ..] missing)
        {
            string symbols = string.Join(", ", missing);
            Report("MISSING_ENUM_SYMBOLS", $"the reader's '{reader.Name}' lacks {symbols}. Add the symbols or a default.", "symbols");
        }

        for (int i = 0; i < reader.Fields.Length; i++)
        {
            CompareField(reader.Fields[i], writer, $"fields/{i}");
        }
    }

    private void CompareField(AvroField field, AvroType writer, string step)
    {
        int[] matches = [.. field.Aliases.Prepend(field.Name).Select(name => Find(writer, name)).Where(index => index >= 0).Distinct()];
        if (matches.Length == 1)
        {
            Compare(field.Type, writer.Fields[matches[0]].Type, $"{step}/type");
        }
        else if (matches.Length > 1)
        {
            Report("NAME_MISMATCH", $"the reader's field '{field.Name}' matches several fields of the writer. Remove an alias.", step);
        }
        else if (field.Default is null)
        {
            Report(
                "READER_FIELD_MISSING_DEFAULT_VALUE",
                $"the writer lacks the reader's field '{field.Name}'. Give the field a default, or keep it in both schemas.",
                step
            );
        }
    }

    private int Find(AvroType type, string member)
    {
        _limits.SpendOnText(member.Length);
        return type.IndexOf(member);
    }

    private void Report(string errorType, string message, string step = "")
    {
        if (_problems.Count < ProblemsMax)
        {
            string path = string.Join('/', _path.Append(step).Where(part => part.Length > 0));
            _problems.Add($"{errorType} at /{path}: {message}");
            _limits.SpendOnText(_problems[^1].Length);
        }
    }

    // Resolution converts no logical type. The reader takes the writer's integer for one in its own unit.
    private static string? FindChangedUnit(AvroScalar reader, AvroScalar writer) =>
        (reader, writer) switch
        {
            (AvroDecimal read, AvroDecimal written) when read.Scale != written.Scale || read.Precision < written.Precision =>
                $"the reader's decimal({read.Precision}, {read.Scale}) is not the writer's decimal({written.Precision}, {written.Scale})",
            (AvroDecimal, _) or (_, AvroDecimal) when reader == AvroScalar.BigDecimal || writer == AvroScalar.BigDecimal =>
                "a decimal and a big-decimal have different encodings",
            (AvroTime read, AvroTime written)
                when read.Digits != written.Digits || (read.Shape is TimeShape.OfDay) != (written.Shape is TimeShape.OfDay) =>
                "the reader's time has another unit than the writer's",
            _ => null,
        };

    private static bool CanRead(AvroKind reader, AvroKind writer) =>
        reader == writer
        || (writer >= AvroKind.Int && writer < reader && reader <= AvroKind.Double)
        || (reader, writer) is (AvroKind.String, AvroKind.Bytes) or (AvroKind.Bytes, AvroKind.String);
}
