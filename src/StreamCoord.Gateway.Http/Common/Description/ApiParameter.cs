namespace StreamCoord.Gateway.Http;

/// <summary>A parameter of a route. The route refuses all others in its query. Path parameters are not declared.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">Its type and place.</param>
/// <param name="Description">What it does, its default and range.</param>
internal sealed record ApiParameter(string Name, ParameterKind Kind, string Description);

/// <summary>The type of a query parameter, or else a header.</summary>
internal enum ParameterKind
{
    Text,
    Number,
    Flag,

    /// <summary>Text that can be given several times.</summary>
    Texts,
    Header,
}
