using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http;

/// <summary>The parameters that filter, sort and page a list.</summary>
internal sealed record ListQuery(string Filter, string? Sort, int Offset, int Limit)
{
    private static readonly Comparer<IComparable?> Ordinal = Comparer<IComparable?>.Create(
        (a, b) => a is string text ? string.CompareOrdinal(text, (string?)b) : Comparer<IComparable?>.Default.Compare(a, b)
    );

    public static ApiParameter[] Parameters { get; } =
    [
        new("filter", ParameterKind.Text, "Text that an item must contain, ignoring case."),
        new("sort", ParameterKind.Text, "A field; prefix it with '-' for descending order. An unknown one is rejected with the list."),
        new("offset", ParameterKind.Number, "The number of items to skip."),
        new("limit", ParameterKind.Number, "The page size: 1 to 1000, default 50."),
    ];

    public static ListQuery Of(HttpContext context) =>
        new(
            RequestParameters.Query(context, "filter") ?? "",
            RequestParameters.Query(context, "sort"),
            RequestParameters.Number(context, "offset", 0, 0, int.MaxValue),
            RequestParameters.Number(context, "limit", 50, 1, 1_000)
        );

    public bool Matches(string text) => text.Contains(Filter, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the requested page. The first sort field is the default and breaks ties; without any, the order is kept.</summary>
    public Page<T> Apply<T>(IEnumerable<T> items, Func<T, string> text, params (string Name, Func<T, IComparable?> Key)[] fields)
    {
        T[] matching = [.. Filter.Length == 0 ? items : items.Where(item => Matches(text(item)))];
        return new Page<T>([.. Order(matching, fields).Skip(Offset).Take(Limit)], matching.Length);
    }

    /// <summary>Like Apply for a list whose first field is the name. In that order, it summarizes only the items of the page.</summary>
    public Page<T> Summarize<TItem, T>(
        IEnumerable<TItem> items,
        Func<TItem, string> name,
        Func<TItem, T> summarize,
        params (string Name, Func<T, IComparable?> Key)[] fields
    )
    {
        if (Sort is null || Sort.TrimStart('-') == fields[0].Name)
        {
            Page<TItem> page = Apply(items, name, (fields[0].Name, name));
            return new Page<T>([.. page.Items.Select(summarize)], page.Total);
        }
        T[] matching = [.. items.Where(item => Matches(name(item))).Select(summarize)];
        return new Page<T>([.. Order(matching, fields).Skip(Offset).Take(Limit)], matching.Length);
    }

    private IEnumerable<T> Order<T>(T[] items, (string Name, Func<T, IComparable?> Key)[] fields)
    {
        if (Sort is null)
        {
            return fields.Length == 0 ? items : items.OrderBy(fields[0].Key, Ordinal);
        }
        Func<T, IComparable?> key = Array.Find(fields, field => field.Name == Sort.TrimStart('-')).Key
            ?? throw new RequestException(
                GatewayErrors.InvalidRequest(
                    $"This list cannot be sorted by '{Sort}'. Sort fields: [{string.Join(", ", fields.Select(field => field.Name))}]."
                )
            );
        return (Sort.StartsWith('-') ? items.OrderByDescending(key, Ordinal) : items.OrderBy(key, Ordinal)).ThenBy(fields[0].Key, Ordinal);
    }
}
