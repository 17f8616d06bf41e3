using System.Text;
using System.Text.Unicode;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>An option, or a member of an option's value. In the path, the name of an extension is in parentheses.</summary>
internal sealed record ProtoOption(string[] Path, OptionValue Value)
{
    public string Name => string.Join('.', Path);

    public static OptionValue? Find(IReadOnlyList<ProtoOption> options, string name) =>
        options.Count == 0 ? null : options.FirstOrDefault(option => option.Name == name)?.Value;
}

internal abstract record OptionValue;

/// <summary>A number or an identifier.</summary>
internal sealed record WordValue(string Text) : OptionValue;

internal sealed record ItemsValue(List<OptionValue> Items) : OptionValue;

internal sealed record MembersValue(List<ProtoOption> Members) : OptionValue;

internal sealed record QuotedValue(byte[] Bytes) : OptionValue
{
    public string Text => Encoding.UTF8.GetString(Bytes);

    public static QuotedValue Of(string text) => new(Encoding.UTF8.GetBytes(text));

    public string Quote() => $"\"{Escape(keepsUnicode: Utf8.IsValid(Bytes))}\"";

    public string Escape(bool keepsUnicode)
    {
        var text = new StringBuilder(Bytes.Length);
        foreach (char c in keepsUnicode ? Text : Encoding.Latin1.GetString(Bytes))
        {
            int known = "\n\r\t\"\\".IndexOf(c);
            if (known >= 0)
            {
                text.Append('\\').Append("nrt\"\\"[known]);
            }
            else if (c < ' ' || c == 127 || (c > 127 && !keepsUnicode))
            {
                text.Append('\\').Append(Convert.ToString((int)c, 8).PadLeft(3, '0'));
            }
            else
            {
                text.Append(c);
            }
        }

        return text.ToString();
    }
}
