import com.google.gson.reflect.TypeToken;
import io.kubernetes.client.custom.V1Patch;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.openapi.apis.CoreV1Api;
import io.kubernetes.client.openapi.models.V1ConfigMap;
import io.kubernetes.client.openapi.models.V1ObjectMeta;
import io.kubernetes.client.util.Config;
import io.kubernetes.client.util.PatchUtils;
import io.kubernetes.client.util.Watch;

/** Rounds of ten calls by the official Java client. The arguments are the number of rounds and the sizes of the objects. */
void main(String[] args) throws Exception {
  ApiClient client = Config.defaultClient().setReadTimeout(0);
  client.setHttpClient(client.getHttpClient().newBuilder().retryOnConnectionFailure(false).build());
  CoreV1Api api = new CoreV1Api(client);
  int rounds = Integer.parseInt(args[0]);
  for (int i = 0; i < rounds; i++) {
    String name = "java-" + i;
    int size = Integer.parseInt(args[1 + i % (args.length - 1)]);
    var found = new V1ConfigMap().metadata(new V1ObjectMeta().name(name)).putDataItem("a", "a".repeat(size));
    found = api.createNamespacedConfigMap("default", found).execute();
    for (String letter : "bcde".split("")) {
      found = api.replaceNamespacedConfigMap(name, "default", found.putDataItem("a", letter.repeat(size))).execute();
    }
    var patch = api.patchNamespacedConfigMap(name, "default", new V1Patch("{\"data\":{\"b\":\"b\"}}"));
    PatchUtils.patch(V1ConfigMap.class, () -> patch.buildCall(null), V1Patch.PATCH_FORMAT_JSON_MERGE_PATCH, client);
    check(api.readNamespacedConfigMap(name, "default").execute(), size);
    var list = api.listNamespacedConfigMap("default").fieldSelector("metadata.name=" + name);
    check(list.execute().getItems().getFirst(), size);
    var type = new TypeToken<Watch.Response<V1ConfigMap>>() {}.getType();
    var call = list.watch(true).buildCall(null);
    try (Watch<V1ConfigMap> watch = Watch.createWatch(client, call, type)) {
      check(watch.next().object, size);
      call.cancel();
    }
    api.deleteNamespacedConfigMap(name, "default").execute();
  }
  IO.println(rounds * 10 + " calls");
  System.exit(0);
}

void check(V1ConfigMap found, int size) {
  if (!found.getData().equals(Map.of("a", "e".repeat(size), "b", "b"))) throw new AssertionError(found.getMetadata());
}
