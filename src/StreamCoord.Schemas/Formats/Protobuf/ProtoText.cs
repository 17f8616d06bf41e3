using System.Text;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>The layout of a .proto file: indentation, blank lines and options.</summary>
internal sealed class ProtoText
{
    // Indentation and full names can make the text much longer than its source.
    private const int LengthMax = 32 << 20;

    private readonly StringBuilder _text = new();
    private int _indent;
    private bool _needsBlankLine;

    public override string ToString() => _text.ToString().TrimStart('\n') + "\n";

    public void Append(string text)
    {
        if (_text.Append(text).Length > LengthMax)
        {
            throw new SchemaException($"The formatted schema exceeds {LengthMax} characters. Split it into several schemas.");
        }
    }

    public void Line(string text)
    {
        _text.Append('\n', _needsBlankLine ? 2 : 1).Append(' ', _indent * 2);
        _needsBlankLine = false;
        Append(text);
    }

    /// <summary>Writes items after a blank line, unless they are the first in their block.</summary>
    public void Section<T>(IEnumerable<T> items, Action<T> write)
    {
        _needsBlankLine = _text.Length > 0 && _text[^1] != '{';
        foreach (var item in items)
        {
            write(item);
        }

        _needsBlankLine = false;
    }

    public void Block(string open, string close, Action writeBody)
    {
        Append(open);
        int start = _text.Length;
        Limits.CheckDepth(++_indent, 4096);
        writeBody();
        _indent--;
        if (_text.Length == start)
        {
            Append(close);
        }
        else
        {
            Line(close);
        }
    }

    public void OptionStatement(ProtoOption option)
    {
        Line("option ");
        Option(option);
        Append(";");
    }

    public void Bracketed(List<ProtoOption> options)
    {
        if (options is [var only])
        {
            Append(" [");
            Option(only);
            Append("]");
        }
        else if (options.Count > 1)
        {
            Block(" [", "]", () => Separated(options, Option));
        }
    }

    private void Separated<T>(List<T> items, Action<T> write)
    {
        for (int i = 0; i < items.Count; i++)
        {
            Line("");
            write(items[i]);
            Append(i + 1 < items.Count ? "," : "");
        }
    }

    private void Option(ProtoOption option)
    {
        Append(option.Name + " = ");
        Value(option.Value);
    }

    private void Member(ProtoOption member)
    {
        Append(member.Name.Replace('(', '[').Replace(')', ']') + ": ");
        Value(member.Value);
    }

    private void Value(OptionValue value)
    {
        switch (value)
        {
            case WordValue word:
                Append(word.Text);
                break;
            case QuotedValue text:
                Append(text.Quote());
                break;
            case ItemsValue list:
                Block("[", "]", () => Separated(list.Items, Value));
                break;
            case MembersValue set:
                Block("{", "}", () => Separated(set.Members, Member));
                break;
        }
    }
}
