using System.Xml.Linq;
using OxyPlot;
using OxyPlot.Legends;

namespace StreamCoord.Benchmarks.Measuring;

/// <summary>An SVG image with charts below each other. Not thread-safe.</summary>
internal sealed class ChartSheet
{
    private const int Width = 760;
    private const int ChartHeight = 260;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";
    private static readonly string[] Colors = ["#0072B2", "#D55E00", "#009E73", "#CC79A7", "#56B4E9", "#E69F00", "#000000"];

    private readonly List<XElement> _charts = [];

    /// <summary>Returns a chart with a legend, but without axes or series.</summary>
    public static PlotModel Begin()
    {
        var model = new PlotModel
        {
            Background = OxyColors.White,
            DefaultFont = "Arial",
            Padding = new OxyThickness(8, 8, 80, 8),
            DefaultColors = [.. Colors.Select(OxyColor.Parse)],
            PlotMargins = new OxyThickness(60, 10, 20, 45),
        };
        model.Legends.Add(
            new Legend
            {
                LegendPlacement = LegendPlacement.Outside,
                LegendLineSpacing = 8,
                LegendPadding = 24,
            }
        );
        return model;
    }

    public void Add(PlotModel model)
    {
        string chart = SvgExporter.ExportToString(model, Width, ChartHeight, isDocument: false, useVerticalTextAlignmentWorkaround: true);
        var element = XElement.Parse(chart);
        // OxyPlot underestimates text widths, so clipping would truncate the legend. The right padding leaves room for it.
        element.Descendants().Attributes("clip-path").Remove();
        element.Descendants(Svg + "clipPath").Remove();
        element.SetAttributeValue("y", _charts.Count * ChartHeight);
        _charts.Add(element);
    }

    public void Save(string path) =>
        new XElement(Svg + "svg", new XAttribute("width", Width), new XAttribute("height", _charts.Count * ChartHeight), _charts).Save(
            path
        );
}
