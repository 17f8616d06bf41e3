namespace StreamCoord.WebConsole.Components;

/// <summary>A column heading.</summary>
/// <param name="Title">The heading.</param>
/// <param name="Sort">The API's sort field; null if the column cannot be sorted.</param>
/// <param name="IsNumber">Aligns it right, and sorts it in descending order first.</param>
public sealed record Column(string Title, string? Sort = null, bool IsNumber = false)
{
    /// <summary>Creates a text column that cannot be sorted.</summary>
    public static implicit operator Column(string title) => new(title);

    /// <summary>Creates a number column.</summary>
    public static Column Number(string title, string? sort = null) => new(title, sort, IsNumber: true);
}
