namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Parses options, whose values are in Protobuf's text format.</summary>
internal sealed class OptionParser(ProtoLexer lexer, int depthMax)
{
    /// <summary>Takes an option statement or an empty statement, if one is next.</summary>
    public bool TakeStatement(ProtoNode node)
    {
        if (!lexer.Take("option"))
        {
            return lexer.Take(";");
        }

        node.Options.Add(Option());
        lexer.Expect(";");
        return true;
    }

    public List<ProtoOption> Bracketed()
    {
        List<ProtoOption> options = [];
        if (lexer.Take("["))
        {
            do
            {
                options.Add(Option());
            } while (lexer.Take(","));
            lexer.Expect("]");
        }

        return options;
    }

    private ProtoOption Option()
    {
        List<string> path = [];
        do
        {
            path.Add(Name("(", ")"));
            Limits.CheckDepth(path.Count, depthMax);
        } while (lexer.Take("."));
        lexer.Expect("=");
        return new ProtoOption([.. path], Value(path.Count));
    }

    private string Name(string open, string close)
    {
        if (!lexer.Take(open))
        {
            return lexer.Identifier();
        }

        string name = lexer.DottedName() + (lexer.Take("/") ? "/" + lexer.DottedName() : "");
        lexer.Expect(close);
        return $"({name})";
    }

    private OptionValue Value(int depth)
    {
        if (!lexer.Take("["))
        {
            return Item(depth);
        }

        List<OptionValue> items = [];
        while (!lexer.Take("]"))
        {
            items.Add(Item(depth));
            if (!lexer.Is("]"))
            {
                lexer.Expect(",");
            }
        }

        return new ItemsValue(items);
    }

    private OptionValue Item(int depth)
    {
        Limits.CheckDepth(depth, depthMax);
        string close = lexer.Is("<") ? ">" : "}";
        if (!lexer.Take("{") && !lexer.Take("<"))
        {
            return lexer.IsAtString ? lexer.Quoted() : new WordValue(lexer.Word());
        }

        List<ProtoOption> members = [];
        while (!lexer.Take(close))
        {
            string name = Name("[", "]");
            lexer.Take(":");
            members.Add(new ProtoOption([name], Value(depth + 1)));
            _ = lexer.Take(",") || lexer.Take(";");
        }

        return new MembersValue(members);
    }
}
