using System.Globalization;

namespace StreamCoord.Benchmarks.Measuring;

/// <summary>Collects the figures of several rounds. Rows and columns keep the order of their first figure. Not thread-safe.</summary>
internal sealed class ResultTable
{
    private readonly List<(string Row, string Column, double Value)> _figures = [];

    public IEnumerable<string> Rows => _figures.Select(figure => figure.Row).Distinct();

    public string[] Columns => [.. _figures.Select(figure => figure.Column).Distinct()];

    /// <summary>Also writes the figure to standard error, to show progress.</summary>
    public void Add(string row, string column, double value)
    {
        _figures.Add((row, column, value));
        Console.Error.WriteLine($"{column}: {row}: {Format(value)}");
    }

    /// <summary>The median of the rounds' ratios to the first column. It cancels changes in the machine's speed between rounds.</summary>
    public double Ratio(string row, string column) =>
        Median([.. Values(row, column).Zip(Values(row, Columns[0]), (value, first) => value / first).Order()]);

    /// <summary>Writes Markdown with medians, ranges and ratios to the first column.</summary>
    public void Print(string heading)
    {
        string[] columns = Columns;
        string[] header = [heading, .. columns, .. columns[1..].Select(column => $"{column} ÷ {columns[0]}")];
        PrintLine(header);
        PrintLine(header.Select(_ => "---"));
        foreach (string row in Rows)
        {
            IEnumerable<string> ratios = columns[1..]
                .Select(column => Values(row, column).Any() && Values(row, columns[0]).Any() ? $"{Ratio(row, column):N2}" : "");
            PrintLine([row, .. columns.Select(column => Summarize([.. Values(row, column).Order()])), .. ratios]);
        }
        Console.WriteLine();
    }

    private IEnumerable<double> Values(string row, string column) =>
        _figures.Where(figure => figure.Row == row && figure.Column == column).Select(figure => figure.Value);

    private static double Median(double[] sorted) => (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;

    private static string Summarize(double[] sorted) =>
        sorted.Length == 0 ? ""
        : sorted.Length == 1 ? Format(sorted[0])
        : $"{Format(Median(sorted))} ({Format(sorted[0])}–{Format(sorted[^1])})";

    private static string Format(double value) => value.ToString(value >= 100 ? "N0" : "G3", CultureInfo.InvariantCulture);

    private static void PrintLine(IEnumerable<string> cells) => Console.WriteLine($"| {string.Join(" | ", cells)} |");
}
