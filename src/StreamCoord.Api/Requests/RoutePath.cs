using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace StreamCoord.Api;

/// <summary>The path of a route, written as an interpolated string. Escapes each name that is put into it.</summary>
[InterpolatedStringHandler]
internal readonly struct RoutePath
{
    private const int TypicalNameLength = 16;

    private readonly StringBuilder _text;

    public RoutePath(int literalLength, int formattedCount) => _text = new(literalLength + (formattedCount * TypicalNameLength));

    private RoutePath(string escaped) => _text = new(escaped);

    public static implicit operator RoutePath(string escaped) => new(escaped);

    public static RoutePath OfSegments(string[] names) => new(string.Join('/', names.Select(ApiClient.Escape)));

    public void AppendLiteral(string text) => _text.Append(text);

    public void AppendFormatted(string name) => _text.Append(ApiClient.Escape(name));

    public void AppendFormatted(long number) => _text.Append(number.ToString(CultureInfo.InvariantCulture));

    public void AppendFormatted(RoutePath path) => _text.Append(path._text);

    public override string ToString() => _text.ToString();
}
