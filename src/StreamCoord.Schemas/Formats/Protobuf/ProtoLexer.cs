using System.Buffers;
using System.Text;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Splits the text of a .proto file into tokens, without comments.</summary>
internal sealed class ProtoLexer
{
    private static readonly SearchValues<char> NameCharacters = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
    );

    private readonly string _text;
    private int _start;
    private int _end;

    public ProtoLexer(string text)
    {
        _text = text;
        Advance();
    }

    public ReadOnlySpan<char> Token => _text.AsSpan(_start, _end - _start);
    public bool IsAtString => Token is ['"' or '\'', ..];

    public static bool IsIdentifier(ReadOnlySpan<char> name) =>
        !name.IsEmpty && !char.IsAsciiDigit(name[0]) && !name.ContainsAnyExcept(NameCharacters);

    public bool Is(string token) => Token.Equals(token, StringComparison.Ordinal);

    public bool Take(string token)
    {
        bool isMatch = Is(token);
        if (isMatch)
        {
            Advance();
        }

        return isMatch;
    }

    /// <summary>Takes a token only if a given one follows it.</summary>
    public bool TakeBefore(string token, string next)
    {
        var saved = (_start, _end);
        if (Take(token) && Is(next))
        {
            return true;
        }

        (_start, _end) = saved;
        return false;
    }

    public void Expect(string token)
    {
        if (!Take(token))
        {
            throw Expected($"'{token}'");
        }
    }

    public string Identifier() => IsIdentifier(Token) ? Next() : throw Expected("a name");

    public string DottedName()
    {
        string name = (Take(".") ? "." : "") + Identifier();
        while (Take("."))
        {
            name = name.Length < Limits.NameLengthMax ? name + "." + Identifier() : throw Expected("a shorter name");
        }

        return name;
    }

    /// <summary>Reads a number or identifier with its sign.</summary>
    public string Word()
    {
        string sign = !Take("+") && Take("-") ? "-" : "";
        return IsIdentifier(Token) || IsNumberAt(_start) ? sign + Next() : throw Expected("a value");
    }

    public int Integer() =>
        Scalars.ParseInteger(Word()) is { } value && value >= int.MinValue && value <= int.MaxValue
            ? (int)value
            : throw Expected("a 32-bit integer");

    /// <summary>Reads a string, joined with the strings that follow it.</summary>
    public QuotedValue Quoted()
    {
        if (!IsAtString)
        {
            throw Expected("a string");
        }

        var bytes = new ArrayBufferWriter<byte>(Token.Length);
        for (; IsAtString; Advance())
        {
            var rest = Token[1..^1];
            for (int slash = rest.IndexOf('\\'); slash >= 0; slash = rest.IndexOf('\\'))
            {
                Encoding.UTF8.GetBytes(rest[..slash], bytes);
                rest = rest[(slash + 1)..];
                bytes.Write<byte>(Unescape(ref rest));
            }

            Encoding.UTF8.GetBytes(rest, bytes);
        }

        return new QuotedValue(bytes.WrittenSpan.ToArray());
    }

    public SchemaException Expected(string what)
    {
        var before = _text.AsSpan(0, _start);
        string found = Token.IsEmpty ? "the end" : $"'{Token[..Math.Min(Token.Length, 40)]}'";
        return new SchemaException(
            $"Syntax error at line {before.Count('\n') + 1}, column {_start - before.LastIndexOf('\n')}: expected {what} near {found}."
        );
    }

    private byte[] Unescape(ref ReadOnlySpan<char> rest)
    {
        char kind = rest[0];
        if (char.IsAsciiDigit(kind))
        {
            return [(byte)Digits(ref rest, 8, 1, 3)];
        }

        rest = rest[1..];
        if (kind is 'x' or 'X')
        {
            return [(byte)Digits(ref rest, 16, 1, 2)];
        }

        if (kind is 'u' or 'U')
        {
            int length = kind == 'u' ? 4 : 8;
            int code = Digits(ref rest, 16, length, length);
            if (code is >= 0xD800 and < 0xDC00 && rest is ['\\', 'u', ..])
            {
                rest = rest[2..];
                code = Rune.TryCreate((char)code, (char)Digits(ref rest, 16, 4, 4), out var pair) ? pair.Value : -1;
            }

            return Rune.IsValid(code) ? Encoding.UTF8.GetBytes(char.ConvertFromUtf32(code)) : throw Expected("a Unicode character");
        }

        int known = "abfnrtv\\?'\"".IndexOf(kind);
        return known >= 0 ? [(byte)"\a\b\f\n\r\t\v\\?'\""[known]] : throw Expected("a valid escape sequence");
    }

    private int Digits(ref ReadOnlySpan<char> rest, int radix, int min, int max)
    {
        int value = 0;
        int count = 0;
        for (; count < max && count < rest.Length && Scalars.Digit(rest[count]) < radix; count++)
        {
            value = (value * radix) + Scalars.Digit(rest[count]);
        }

        rest = rest[count..];
        return count >= min ? value : throw Expected("a valid escape sequence");
    }

    private string Next()
    {
        string token = Token.ToString();
        Advance();
        return token;
    }

    private char At(int index) => index < _text.Length ? _text[index] : '\0';

    private bool IsNumberAt(int index) => char.IsAsciiDigit(At(At(index) == '.' ? index + 1 : index));

    private void Advance()
    {
        SkipSpace();
        if (_end == _text.Length)
        {
            return;
        }

        char first = _text[_end++];
        if (first is '"' or '\'')
        {
            int at = _end;
            while (At(at) != first)
            {
                if (at >= _text.Length || At(at) == '\n')
                {
                    throw Expected("a closing quote");
                }

                at += At(at) == '\\' ? 2 : 1;
            }

            _end = at + 1;
        }
        else if (IsNumberAt(_start))
        {
            while (NameCharacters.Contains(At(_end)) || At(_end) == '.' || (At(_end) is '+' or '-' && At(_end - 1) is 'e' or 'E'))
            {
                _end++;
            }
        }
        else if (NameCharacters.Contains(first))
        {
            while (NameCharacters.Contains(At(_end)))
            {
                _end++;
            }
        }
    }

    private void SkipSpace()
    {
        while (true)
        {
            _start = _end;
            if (char.IsWhiteSpace(At(_end)) || At(_end) == '\uFEFF')
            {
                _end++;
            }
            else if (At(_end) == '/' && At(_end + 1) == '/')
            {
                int end = _text.IndexOf('\n', _end);
                _end = end < 0 ? _text.Length : end;
            }
            else if (At(_end) == '/' && At(_end + 1) == '*')
            {
                int end = _text.IndexOf("*/", _end + 2, StringComparison.Ordinal);
                _end = end < 0 ? throw Expected("'*/'") : end + 2;
            }
            else
            {
                return;
            }
        }
    }
}
