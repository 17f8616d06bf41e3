using System.Text;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Parses CSV rows, both RFC 4180 and the variants that spreadsheets save. Pure.</summary>
internal static class CsvRow
{
    private const char Quote = '"';
    private static readonly char[] Separators = [',', ';', '\t', '|'];

    /// <summary>Returns the most frequent separator outside quotes.</summary>
    public static char FindSeparator(string row) => Separators.MaxBy(separator => CountSeparators(row, separator));

    /// <summary>Counts a character outside quotes.</summary>
    public static int CountSeparators(string row, char separator) =>
        row.Split(Quote).Where((_, index) => index % 2 == 0).Sum(outside => outside.AsSpan().Count(separator));

    /// <summary>Returns the separator of Excel's <c>sep=;</c> line, or null for any other line.</summary>
    public static char? NamedSeparator(string line) =>
        line.Trim(Quote) is ['s' or 'S', 'e' or 'E', 'p' or 'P', '=', var separator] ? separator : null;

    /// <summary>Counts the quote characters.</summary>
    public static int CountQuotes(ReadOnlySpan<char> text) => text.Count(Quote);

    /// <summary>
    /// Returns a row's cells, trimmed and without trailing empty cells. Null if a quoted cell continues on the next line.
    /// </summary>
    /// <exception cref="FormatException">A quoted cell is not followed by a separator, or an unquoted cell spans lines.</exception>
    public static List<string>? Parse(string text, char separator)
    {
        var cells = new List<string>();
        for (int at = 0; at >= 0; )
        {
            int start = at;
            while (start < text.Length && text[start] != separator && char.IsWhiteSpace(text[start]))
            {
                start++;
            }
            string? quoted = null;
            if (start < text.Length && text[start] == Quote && (quoted = ReadQuoted(text, ref start)) is null)
            {
                return null;
            }
            int end = text.IndexOf(separator, start);
            string rest = text[start..(end < 0 ? text.Length : end)].Trim();
            if (rest.Length > 0 && (quoted is not null || rest.Contains('\n', StringComparison.Ordinal)))
            {
                throw new FormatException($"'{rest}' follows a quoted cell. A quote inside a cell must be written twice.");
            }
            cells.Add(quoted ?? rest);
            at = end < 0 ? end : end + 1;
        }
        int count = cells.FindLastIndex(cell => cell.Length > 0) + 1;
        cells.RemoveRange(count, cells.Count - count);
        return cells;
    }

    private static string? ReadQuoted(string text, ref int at)
    {
        var cell = new StringBuilder();
        int from = at + 1;
        for (int end = text.IndexOf(Quote, from); end >= 0; end = text.IndexOf(Quote, from))
        {
            cell.Append(text, from, end - from);
            if (end + 1 == text.Length || text[end + 1] != Quote)
            {
                at = end + 1;
                return cell.ToString();
            }
            cell.Append(Quote);
            from = end + 2;
        }
        return null;
    }
}
