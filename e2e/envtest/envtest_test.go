// Package envtest_test is what operator developers write: controller-runtime's envtest, with Kuorum as its control plane.
package envtest_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"gomodules.xyz/jsonpatch/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
	"sigs.k8s.io/controller-runtime/pkg/webhook/conversion"
)

func init() { ctrl.SetLogger(logr.Discard()) }

func must(t *testing.T, what string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

func eventually(t *testing.T, what string, check func() error) {
	t.Helper()
	var err error
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if err = check(); err == nil {
			return
		}
	}
	t.Fatalf("%s: %v", what, err)
}

func newScheme(t *testing.T) *runtime.Scheme {
	all := runtime.NewScheme()
	must(t, "core types", scheme.AddToScheme(all))
	must(t, "own types", addToScheme(all))
	return all
}

// denyEmpty refuses config maps without data.
type denyEmpty struct{ decoder admission.Decoder }

func (d denyEmpty) Handle(_ context.Context, req admission.Request) admission.Response {
	cm := &corev1.ConfigMap{}
	if err := d.decoder.Decode(req, cm); err != nil {
		return admission.Errored(http.StatusBadRequest, err)
	}
	if len(cm.Data) == 0 {
		return admission.Denied("no data")
	}
	return admission.Allowed("")
}

// label marks config maps.
func label(context.Context, admission.Request) admission.Response {
	return admission.Patched("marked", jsonpatch.NewOperation("add", "/metadata/labels", map[string]string{"seen": "yes"}))
}

// start runs the control plane, and a manager with its webhooks and one controller.
func start(t *testing.T, env *envtest.Environment) client.Client {
	t.Helper()
	env.Scheme = newScheme(t)
	config, err := env.Start()
	must(t, "Start", err)
	t.Cleanup(func() { must(t, "Stop", env.Stop()) })
	served := env.WebhookInstallOptions
	mgr, err := ctrl.NewManager(config, ctrl.Options{
		Scheme:  env.Scheme,
		Metrics: metricsserver.Options{BindAddress: "0"},
		WebhookServer: webhook.NewServer(webhook.Options{
			Host: served.LocalServingHost, Port: served.LocalServingPort, CertDir: served.LocalServingCertDir,
		}),
	})
	must(t, "manager", err)
	decoder := admission.NewDecoder(env.Scheme)
	mgr.GetWebhookServer().Register("/deny-empty", &admission.Webhook{Handler: denyEmpty{decoder}})
	mgr.GetWebhookServer().Register("/label", &admission.Webhook{Handler: admission.HandlerFunc(label)})
	mgr.GetWebhookServer().Register("/convert", conversion.NewWebhookHandler(env.Scheme, mgr.GetConverterRegistry()))
	must(t, "controller", ctrl.NewControllerManagedBy(mgr).Named(strings.ToLower(t.Name())).For(&Shirt{}).Complete(reconcile.Func(
		func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
			shirt := &Shirt{}
			if err := mgr.GetClient().Get(ctx, req.NamespacedName, shirt); err != nil {
				return reconcile.Result{}, client.IgnoreNotFound(err)
			}
			shirt.Status.Washed = true
			return reconcile.Result{}, mgr.GetClient().Status().Update(ctx, shirt)
		})))
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- mgr.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		must(t, "manager's end", <-ended)
	})
	c, err := client.New(config, client.Options{Scheme: env.Scheme})
	must(t, "client", err)
	return c
}

func environment() *envtest.Environment {
	return &envtest.Environment{
		CRDDirectoryPaths:     []string{"crds"},
		ErrorIfCRDPathMissing: true,
		WebhookInstallOptions: envtest.WebhookInstallOptions{Paths: []string{"webhooks"}},
	}
}

func TestOperator(t *testing.T) {
	env := environment()
	c := start(t, env)
	ctx := t.Context()

	eventually(t, "the validating webhook refuses", func() error {
		err := c.Create(ctx, &corev1.ConfigMap{Name: "empty", Namespace: "default"})
		if err == nil || !strings.Contains(err.Error(), `denied the request: no data`) {
			return fmt.Errorf("answered %v", err)
		}
		return nil
	})
	full := &corev1.ConfigMap{Name: "full", Namespace: "default", Data: map[string]string{"a": "b"}}
	must(t, "create", c.Create(ctx, full))
	if full.Labels["seen"] != "yes" {
		t.Errorf("the mutating webhook was not called: %v", full.Labels)
	}

	shirt := &Shirt{Name: "red", Namespace: "default", Spec: ShirtSpec{Color: "red"}}
	must(t, "a custom resource", c.Create(ctx, shirt))
	eventually(t, "the controller reconciles", func() error {
		if err := c.Get(ctx, client.ObjectKeyFromObject(shirt), shirt); err != nil || !shirt.Status.Washed {
			return fmt.Errorf("%v %v", shirt.Status, err)
		}
		return nil
	})
	other := &unstructured.Unstructured{}
	other.SetAPIVersion("wardrobe.example.com/v2")
	other.SetKind("Shirt")
	must(t, "the other version", c.Get(ctx, client.ObjectKeyFromObject(shirt), other))
	if colour, _, _ := unstructured.NestedString(other.Object, "spec", "colour"); colour != "red" {
		t.Errorf("the conversion webhook was not called: %v", other.Object)
	}
	bad := &Shirt{Name: "bad", Namespace: "default", Spec: ShirtSpec{Color: "none"}}
	if err := c.Create(ctx, bad); !apierrors.IsInvalid(err) {
		t.Errorf("the schema does not hold: %v", err)
	}
}

func TestUsers(t *testing.T) {
	env := &envtest.Environment{}
	env.ControlPlane.GetAPIServer().Configure().
		Set("default-not-ready-toleration-seconds", "7").
		Append("default-unreachable-toleration-seconds", "8").
		Append("service-cluster-ip-range", "10.9.0.0/24")
	admin, err := env.Start()
	must(t, "Start", err)
	defer func() { must(t, "Stop", env.Stop()) }()
	ctx := t.Context()

	user, err := env.AddUser(envtest.User{Name: "ada", Groups: []string{"system:masters"}}, nil)
	must(t, "AddUser", err)
	c, err := client.New(user.Config(), client.Options{})
	must(t, "client", err)
	pod := &corev1.Pod{Name: "p", Namespace: "default"}
	pod.Spec.Containers = []corev1.Container{{Name: "c", Image: "i"}}
	must(t, "pod", c.Create(ctx, pod))
	seconds := map[string]int64{}
	for _, toleration := range pod.Spec.Tolerations {
		seconds[toleration.Key] = *toleration.TolerationSeconds
	}
	if seconds["node.kubernetes.io/not-ready"] != 7 || seconds["node.kubernetes.io/unreachable"] != 8 {
		t.Errorf("flags do not count: %v", seconds)
	}

	stranger, err := env.AddUser(envtest.User{Name: "eve"}, nil)
	must(t, "AddUser", err)
	c, err = client.New(stranger.Config(), client.Options{})
	must(t, "client", err)
	if err := c.Delete(ctx, pod); !apierrors.IsForbidden(err) {
		t.Errorf("a stranger may delete: %v", err)
	}

	kubectl, err := user.Kubectl()
	must(t, "Kubectl", err)
	stdout, stderr, err := kubectl.Run("get", "pods", "-o", "name")
	must(t, "kubectl", err)
	if out := fmt.Sprint(stdout); out != "pod/p\n" {
		t.Errorf("kubectl says %q %v", out, stderr)
	}

	second := environment()
	second.UseExistingCluster, second.Config = new(true), admin
	second.WebhookInstallOptions = envtest.WebhookInstallOptions{}
	_, err = second.Start()
	must(t, "Start with an existing cluster", err)
	must(t, "Stop with an existing cluster", second.Stop())
}

func TestSideBySide(t *testing.T) {
	one, two := &envtest.Environment{}, &envtest.Environment{}
	for _, env := range []*envtest.Environment{one, two} {
		_, err := env.Start()
		must(t, "Start", err)
		defer func() { must(t, "Stop", env.Stop()) }()
	}
	c, err := client.New(one.Config, client.Options{})
	must(t, "client", err)
	key := client.ObjectKey{Name: "only-here"}
	must(t, "create", c.Create(t.Context(), &corev1.Namespace{Name: key.Name}))
	c, err = client.New(two.Config, client.Options{})
	must(t, "client", err)
	if err := c.Get(t.Context(), key, &corev1.Namespace{}); !apierrors.IsNotFound(err) {
		t.Errorf("the environments are not apart: %v", err)
	}
}
