using Microsoft.AspNetCore.Components;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.WebConsole.State;

namespace StreamCoord.WebConsole.Components;

/// <summary>The base of all pages and components. They render again whenever the URL or the caller changes.</summary>
public abstract class ConsoleComponent : ComponentBase
{
    [CascadingParameter]
    internal PageUrl Url { get; set; } = null!;

    /// <summary>The caller, with its rights on the page's topic, group or subject, or else on the cluster. Null until loaded.</summary>
    [CascadingParameter]
    internal Identity? Me { get; set; }

    [Inject]
    internal Visit Visit { get; set; } = null!;

    [Inject]
    internal NavigationManager Navigation { get; set; } = null!;

    /// <summary>The v3 routes. Valid once <see cref="Me"/> has loaded.</summary>
    internal V3Api Cluster => new(Me?.ClusterId ?? "");

    /// <summary>Whether to offer a change. The API decides whether to accept it.</summary>
    internal bool May(string? operation = null) =>
        Me is { IsReadOnly: false, IsOutage: false } && !Visit.IsReadOnly && (operation is null || Me.Operations.Contains(operation));

    internal string Time(long timestamp) => Format.Time(timestamp, Url.Zone);

    internal long? ParseTime(string? text) => Format.ParseTime(text, Url.Zone, TimeProvider.System.GetUtcNow());
}
