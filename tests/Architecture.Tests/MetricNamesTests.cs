using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>Checks that the code, the monitoring page, the dashboard and the alerts use the same Prometheus names.</summary>
public sealed partial class MetricNamesTests
{
    private const string Page = "docs/operating/monitoring.md";
    private const string Dashboard = "deploy/grafana/streamcoord.json";
    private const string Alerts = "deploy/prometheus/alerts.yaml";
    private const string SecondNames = "src/StreamCoord.Server/Silo/Hosting/FamiliarMetrics.cs";

    [Fact]
    public void EveryMetric_IsDocumented_AndIsShownOrAlertedOn()
    {
        string[] made = MadeMetrics();

        Assert.Empty(made.Except(NamesIn(Page)));
        Assert.Empty(made.Except(NamesIn(Dashboard).Concat(NamesIn(Alerts))));
    }

    [Fact]
    public void NoPage_NamesAMetricThatIsNotMade()
    {
        string[] made = MadeMetrics();

        Assert.All([Page, Dashboard, Alerts], path => Assert.Empty(OurNamesIn(path).Except(made)));
        // Runtime metrics are not defined in this repository, so the page is their reference.
        Assert.Empty(NamesIn(Dashboard).Concat(NamesIn(Alerts)).Except(NamesIn(Page)));
    }

    [Fact]
    public void Alerts_SayWhatHasHappened_WhatToDo_AndHowBadItIs()
    {
        string[] rules = [.. Read(Alerts).Split("- alert: ").Skip(1)];

        Assert.NotEmpty(rules);
        Assert.All(rules, rule =>
            Assert.All(["expr: ", "severity: ", "summary: ", "description: "], part =>
                Assert.Contains(part, rule, StringComparison.Ordinal)
            )
        );
    }

    private static string[] MadeMetrics()
    {
        (string Path, string Code)[] files =
        [
            .. Repository
                .Files("src", ".cs")
                .Where(path => !path.EndsWith(SecondNames, StringComparison.Ordinal))
                .Select(path => (path, Read(path))),
        ];
        Match[] made = [.. files.SelectMany(file => Instrument().Matches(file.Code))];
        // An instrument that the pattern misses would escape this test.
        Assert.Equal(
            files.SelectMany(file => Name().Matches(file.Code)).Select(name => name.Value).Order(),
            made.Select(instrument => $"\"{instrument.Groups["name"].Value}\"").Order()
        );
        Assert.Subset(
            made.Select(instrument => $"\"{instrument.Groups["name"].Value}\"").ToHashSet(),
            Name().Matches(Read(SecondNames)).Select(name => name.Value).ToHashSet()
        );
        return [.. made.Select(PrometheusName)];
    }

    // Like the exporter, omits units in braces.
    private static string PrometheusName(Match instrument)
    {
        string unit = Unit().Match(instrument.Groups["rest"].Value).Groups["unit"].Value switch
        {
            "By" => "_bytes",
            "s" => "_seconds",
            _ => "",
        };
        string total = instrument.Groups["kind"].Value is "CreateCounter" or "CreateObservableCounter" or "Total" ? "_total" : "";
        return instrument.Groups["name"].Value.Replace('.', '_') + unit + total;
    }

    private static IEnumerable<string> OurNamesIn(string path) =>
        NamesIn(path).Where(name => name.StartsWith("streamcoord_", StringComparison.Ordinal));

    private static IEnumerable<string> NamesIn(string path) =>
        Metric().Matches(Read(path)).Select(name => Part().Replace(name.Value, "")).Distinct();

    private static string Read(string path) => Repository.Read(path);

    [GeneratedRegex("""(?<kind>Create\w+|Gauge|Count|Total)(<\w+>)?\(\s*"(?<name>streamcoord\.\w+\.[a-z_.]+)"(?<rest>[^;]*);""")]
    private static partial Regex Instrument();

    [GeneratedRegex(
        """
            (?<!const string \w+ = )"streamcoord\.\w+\.[a-z_.]+"
            """
    )]
    private static partial Regex Name();

    [GeneratedRegex(
        """
            "(?<unit>By|s|\{\w+\})"
            """
    )]
    private static partial Regex Unit();

    [GeneratedRegex(@"\b(streamcoord|dotnet|http_server|kestrel)_\w+\w")]
    private static partial Regex Metric();

    // The suffixes that Prometheus appends to a histogram name.
    [GeneratedRegex("(?<=_(seconds|requests))_(bucket|sum|count)$")]
    private static partial Regex Part();
}
