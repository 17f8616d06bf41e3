using OxyPlot;
using OxyPlot.Axes;
using OxyPlot.Series;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Growth;

/// <summary>An SVG image with one chart per table. Costs are relative to the smallest size, on logarithmic axes. Not thread-safe.</summary>
internal sealed class GrowthPlot
{
    private static readonly string[] PlottedUnits = [", ms", ", MB"];

    private readonly ChartSheet _sheet = new();

    /// <summary>Plots the elapsed times and the memory of a table that has one column per size.</summary>
    public void Add(string title, int[] sizes, ResultTable table)
    {
        PlotModel model = ChartSheet.Begin();
        model.Axes.Add(
            new LogarithmicAxis
            {
                Position = AxisPosition.Bottom,
                Title = title,
                LabelFormatter = value => sizes.Contains((int)Math.Round(value)) ? $"{value:N0}" : "",
            }
        );
        model.Axes.Add(
            new LogarithmicAxis
            {
                Position = AxisPosition.Left,
                AxisTitleDistance = 16,
                Title = $"Cost ÷ cost at {sizes[0]:N0}",
            }
        );
        model.Series.Add(
            new LineSeries
            {
                Title = "Linear growth",
                Color = OxyColors.Gray,
                LineStyle = LineStyle.Dash,
                ItemsSource = sizes.Select(size => new DataPoint(size, (double)size / sizes[0])),
            }
        );
        foreach (string row in table.Rows.Where(row => PlottedUnits.Any(unit => row.EndsWith(unit, StringComparison.Ordinal))))
        {
            IEnumerable<DataPoint> points = sizes.Zip(table.Columns, (size, column) => new DataPoint(size, table.Ratio(row, column)));
            model.Series.Add(
                new LineSeries
                {
                    Title = row[..row.LastIndexOf(',')],
                    MarkerType = MarkerType.Circle,
                    ItemsSource = points,
                }
            );
        }
        _sheet.Add(model);
    }

    public void Save(string path) => _sheet.Save(path);
}
