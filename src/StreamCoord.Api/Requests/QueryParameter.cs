using System.Globalization;
using System.Text;

namespace StreamCoord.Api;

/// <summary>A parameter of a query, which is sent once for each value. Null, empty text and false give it no value.</summary>
internal readonly record struct QueryParameter(string Name, string[] Values)
{
    public static implicit operator QueryParameter((string Name, object? Value) parameter) =>
        parameter.Value switch
        {
            bool isSet => new(parameter.Name, isSet ? ["true"] : []),
            string[] values => new(parameter.Name, values),
            var value => OfText(parameter.Name, value),
        };

    public static QueryParameter OfText(string name, object? value) =>
        new(name, value is null or "" ? [] : [Convert.ToString(value, CultureInfo.InvariantCulture)!]);

    /// <summary>For a parameter whose absence means something else: an empty key must not select every record.</summary>
    public static QueryParameter EvenIfEmpty(string name, string? value) => new(name, value is null ? [] : [value]);

    /// <summary>Escapes parameters, and appends them to a path that may have some already.</summary>
    public static string Append(string path, IEnumerable<QueryParameter> parameters)
    {
        var url = new StringBuilder(path);
        char separator = path.Contains('?') ? '&' : '?';
        foreach ((string name, string[] values) in parameters)
        {
            foreach (string value in values)
            {
                url.Append(separator).Append(ApiClient.Escape(name)).Append('=').Append(ApiClient.Escape(value));
                separator = '&';
            }
        }
        return url.ToString();
    }
}
